// A stranger's program, who has docs/openapi.yaml and nothing else: ./gen is made of it. Says a line of JSON for each thing it did.
//
//   node pay.js https://127.0.0.1:7480 TOKEN PAYMENT
import { getTransfersAba, getTransfersAbaId, postTransfers, type Transfer } from './gen';
import { client } from './gen/client.gen';

declare const process: { argv: string[] };

async function main(node: string, token: string, payment: Transfer) {
    const aba = payment.routing_number;
    const id = payment.id!;
    client.setConfig({ baseUrl: node, auth: token });
    for (let i = 0; i < 2; i++) {
        const { data, response } = await postTransfers({ body: payment });
        say(response.status, data && 'outcome' in data ? data.outcome : data);
    }
    const wrong = await postTransfers({ body: { ...payment, amount: 0 } });
    say(wrong.response.status, wrong.error?.code, wrong.error?.field);
    const one = await getTransfersAbaId({ path: { aba, id } });
    say(one.response.status, one.data?.id, one.data?.amount);
    const pending = await getTransfersAba({ path: { aba }, query: { state: 'pending', limit: 10 } });
    say(pending.response.status, pending.data?.transfers.map((t) => t.id));
    const stranger = await getTransfersAbaId({ path: { aba, id }, auth: undefined });
    say(stranger.response.status, stranger.error?.code);
}

function say(...what: unknown[]) {
    console.log(JSON.stringify(what));
}

main(process.argv[2], process.argv[3], JSON.parse(process.argv[4]));
