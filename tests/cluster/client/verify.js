// Verify the deliveries on standard input with the Standard Webhooks library, and print the outcome of each.
const { Webhook } = require("standardwebhooks");

const deliveries = JSON.parse(require("fs").readFileSync(0, "utf8"));
console.log(JSON.stringify(deliveries.map(({ secret, headers, body }) => {
  try {
    new Webhook(secret).verify(body, headers);
    return "verified";
  } catch (error) {
    return error.message;
  }
})));
