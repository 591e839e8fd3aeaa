# The HTTP port of every node: docs/http.md says how to use it. Kept by hand; tests/cluster/test_http.py asks a cluster for each of these, with
# good and bad input, and compares them with the routes in supervisor/http/routes.c.
openapi: 3.1.0
info:
  title: Shardgate
  version: "1"
  description: Payments to their routing numbers, and everything that operators ask. Any node answers.
  license: {name: Apache-2.0, url: "https://www.apache.org/licenses/LICENSE-2.0"}
servers:
  - url: "{scheme}://{node}"
    variables: {scheme: {default: https, enum: [https, http]}, node: {default: "127.0.0.1:7480"}}
security: [{token: []}, {certificate: []}]
paths:
  /ping:
    get:
      operationId: getPing
      tags: [health]
      summary: Is this node up, and does it hear a majority? One line for people.
      security: [{}]
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "503": {$ref: "#/components/responses/Text"}
        "default": {$ref: "#/components/responses/Problem"}
  /livez:
    get:
      operationId: getLivez
      tags: [health]
      summary: Does the process answer at all?
      security: [{}]
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "default": {$ref: "#/components/responses/Problem"}
  /readyz:
    get:
      operationId: getReadyz
      tags: [health]
      summary: Does it take requests?
      security: [{}]
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "503": {$ref: "#/components/responses/Text"}
        "default": {$ref: "#/components/responses/Problem"}
  /health:
    get:
      operationId: getHealth
      tags: [health]
      summary: The same as JSON, for load balancers.
      security: [{}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "503": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /health/{aba}:
    get:
      operationId: getHealthAba
      tags: [health]
      summary: 200 on the node that leads this routing number, else 503.
      parameters: [{$ref: "#/components/parameters/aba"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "503": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /metrics:
    get:
      operationId: getMetrics
      tags: [health]
      summary: Figures for Prometheus.
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers:
    post:
      operationId: postTransfers
      tags: [payments]
      summary: "Payments: an object, an array, or an object a line."
      parameters: [{$ref: "#/components/parameters/traceparent"}, {$ref: "#/components/parameters/idempotency_key"}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {oneOf: [{$ref: "#/components/schemas/Transfer"}, {type: array, items: {$ref: "#/components/schemas/Transfer"}}]}
          application/jsonl: {schema: {type: string}}
      responses:
        "200": {$ref: "#/components/responses/Submitted"}
        "201": {$ref: "#/components/responses/Submitted"}
        "207": {$ref: "#/components/responses/Submitted"}
        "409": {$ref: "#/components/responses/Problem"}
        "410": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers/{aba}:
    get:
      operationId: getTransfersAba
      tags: [payments]
      summary: Accepted payments, in the order of acceptance.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/state"}, {$ref: "#/components/parameters/reveal"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers/{aba}/{id}:
    get:
      operationId: getTransfersAbaId
      tags: [payments]
      summary: One payment.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/reveal"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteTransfersAbaId
      tags: [payments]
      summary: Take back a payment that is in no file yet.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/reason"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers/{aba}/{id}/trace:
    get:
      operationId: getTransfersAbaIdTrace
      tags: [payments]
      summary: A payment's way from acceptance to the bank.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/reveal"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers/{aba}/{id}/hold:
    post:
      operationId: postTransfersAbaIdHold
      tags: [payments]
      summary: Keep a payment out of files for a time, or until somebody decides.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}, ttl_ms: {type: integer, description: "Default: four hours. 0: until somebody decides."}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers/{aba}/{id}/release:
    post:
      operationId: postTransfersAbaIdRelease
      tags: [payments]
      summary: Let a held payment go into the next files.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/transfers/{aba}/{id}/refuse:
    post:
      operationId: postTransfersAbaIdRefuse
      tags: [payments]
      summary: Cancel a held payment.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/find/{aba}:
    get:
      operationId: getFindAba
      tags: [payments]
      summary: Payments by what people remember of them, newest first.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/amount"}, {$ref: "#/components/parameters/trace"}, {$ref: "#/components/parameters/date"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/reveal"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/ledger/{aba}:
    get:
      operationId: getLedgerAba
      tags: [payments]
      summary: What came in, on a day or ever, and where it is.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/date"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/returns/{aba}:
    get:
      operationId: getReturnsAba
      tags: [payments]
      summary: "Payments that came back from their bank, newest first."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/limits/{aba}:
    get:
      operationId: getLimitsAba
      tags: [payments]
      summary: "How much of its limits of exposure each originator has used."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/return-rates/{aba}:
    get:
      operationId: getReturnRatesAba
      tags: [payments]
      summary: "How many of each originator's debits come back, beside what the rules allow."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/returns/{aba}/{id}:
    get:
      operationId: getReturnsAbaId
      tags: [payments]
      summary: "One item of what came back, by its number, with all that the bank says."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/reveal"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/returns/{aba}/{id}/dishonor:
    post:
      operationId: postReturnsAbaIdDishonor
      tags: [payments]
      summary: "Have our bank send a return back, with the next file, as R61, R62, R67, R68, R69 or R70."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {as: {type: string}, reason: {type: string, description: "For the receiving bank: up to 21 characters."}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/returns/{aba}/{id}/contest:
    post:
      operationId: postReturnsAbaIdContest
      tags: [payments]
      summary: "Have our bank insist on a return of its own that was dishonored, as R71, R72, R73, R75, R76 or R77."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {as: {type: string}, date: {type: string, description: "With R73: when the entry settled and when it was returned, like 2026-11-19,2026-11-20."}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/returns/{aba}/{id}/allow:
    post:
      operationId: postReturnsAbaIdAllow
      tags: [payments]
      summary: "Let the account be paid again that this return has shut."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/changes/{aba}:
    get:
      operationId: getChangesAba
      tags: [payments]
      summary: "Payments that the bank wants otherwise the next time, newest first."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/exceptions/{aba}:
    get:
      operationId: getExceptionsAba
      tags: [payments]
      summary: "What came back and changes no payment before a person has decided."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/exceptions/{aba}/{id}/resolve:
    post:
      operationId: postExceptionsAbaIdResolve
      tags: [payments]
      summary: "End an exception; as accepted it changes its payment after all."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {as: {type: string, enum: [accepted]}, reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/windows/{aba}:
    get:
      operationId: getWindowsAba
      tags: [files]
      summary: Closed windows, newest first. The next one stands in the shard.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/windows/{aba}/close:
    post:
      operationId: postWindowsAbaClose
      tags: [files]
      summary: "Cut off now: the window of this name, or without one a new one."
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {window: {type: string}, reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/windows/{aba}/release:
    post:
      operationId: postWindowsAbaRelease
      tags: [files]
      summary: Let the files of windows on hold go to the bank.
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {window: {type: string}, reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/windows/{aba}/hold:
    post:
      operationId: postWindowsAbaHold
      tags: [files]
      summary: Keep the files of the window that closes next here.
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {window: {type: string}, reason: {type: string}, ttl_ms: {type: integer}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files:
    post:
      operationId: postFiles
      tags: [files]
      summary: "A NACHA file, as payments: taken as a whole or refused as a whole."
      parameters: [{$ref: "#/components/parameters/routing_number"}, {$ref: "#/components/parameters/lenient"}, {$ref: "#/components/parameters/dry_run"}]
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "201": {$ref: "#/components/responses/Document"}
        "207": {$ref: "#/components/responses/Document"}
        "409": {$ref: "#/components/responses/Problem"}
        "422": {$ref: "#/components/responses/Problem"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}:
    get:
      operationId: getFilesAba
      tags: [files]
      summary: Files, newest first.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}:
    get:
      operationId: getFilesAbaFile
      tags: [files]
      summary: One file with its batches, or with members its payments.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/members"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/reveal"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deleteFilesAbaFile
      tags: [files]
      summary: Stop a file before the bank has it.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/reason"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/bytes:
    get:
      operationId: getFilesAbaFileBytes
      tags: [files]
      summary: The bytes of a file; with sent as the bank gets them. Of a large one 4 MiB at most, from the byte that from names on; fewer are the last ones.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/sent"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/verify:
    get:
      operationId: getFilesAbaFileVerify
      tags: [files]
      summary: Compare the bytes with what was sealed.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/totals:
    get:
      operationId: getFilesAbaFileTotals
      tags: [files]
      summary: The control totals, to be told to the bank.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/resolve:
    post:
      operationId: postFilesAbaFileResolve
      tags: [files]
      summary: "End a hold: say as what the bank has, uploaded or abandoned."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {as: {type: string}, reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/confirm:
    post:
      operationId: postFilesAbaFileConfirm
      tags: [files]
      summary: Note that the bank says it has the file.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/hold:
    post:
      operationId: postFilesAbaFileHold
      tags: [files]
      summary: Keep one sealed file from the bank for a time.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}, ttl_ms: {type: integer}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/release:
    post:
      operationId: postFilesAbaFileRelease
      tags: [files]
      summary: End the hold of one file.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/resend:
    post:
      operationId: postFilesAbaFileResend
      tags: [files]
      summary: Send the same bytes again.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/requeue:
    post:
      operationId: postFilesAbaFileRequeue
      tags: [files]
      summary: "Put the payments of a file that the bank has rejected into the next one, under the same ids."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {entries: {type: string, description: "Only these: ids or trace numbers, with commas between them."}, reason: {type: string, description: "What the bank has written, if it has not said so in a file."}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/files/{aba}/{file}/reverse:
    post:
      operationId: postFilesAbaFileReverse
      tags: [files]
      summary: "Take back every payment of a file that the bank has, each by a reversal of its own."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {from: {type: integer, description: "Go on here: while more is true, next of the answer before."}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/events:
    get:
      operationId: getEvents
      tags: [files]
      summary: "What happens from now on, as Server-Sent Events. After Last-Event-ID it goes on there."
      parameters: [{$ref: "#/components/parameters/routing_number"}, {$ref: "#/components/parameters/kind"}]
      responses:
        "200": {$ref: "#/components/responses/Stream"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/events/{aba}:
    get:
      operationId: getEventsAba
      tags: [cluster]
      summary: What happened to a routing number, oldest first.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/audit:
    get:
      operationId: getAudit
      tags: [cluster]
      summary: Who had what done, newest first.
      parameters: [{$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/by"}, {$ref: "#/components/parameters/verb"}, {$ref: "#/components/parameters/since"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/webhooks/{aba}:
    get:
      operationId: getWebhooksAba
      tags: [cluster]
      summary: "The programs that hear of events, and how far each of them is."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/webhooks/{aba}/{webhook}/reset:
    post:
      operationId: postWebhooksAbaWebhookReset
      tags: [cluster]
      summary: "Send events again: those that were given up, or all behind from."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/webhook"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {from: {type: integer}, reason: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/inbound/{aba}:
    get:
      operationId: getInboundAba
      tags: [files]
      summary: "Files that came from the bank, newest first."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/inbound/{aba}/look:
    post:
      operationId: postInboundAbaLook
      tags: [files]
      summary: "Look into the bank's directories now, and not when that is due."
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/inbound/{aba}/{file}:
    get:
      operationId: getInboundAbaFile
      tags: [files]
      summary: "One of them, by its number."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/inbound/{aba}/{file}/bytes:
    get:
      operationId: getInboundAbaFileBytes
      tags: [files]
      summary: "Its bytes as they came: 4 MiB at most, from the byte that from names on; fewer are the last ones."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Bytes"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/inbound/{aba}/{file}/retry:
    post:
      operationId: postInboundAbaFileRetry
      tags: [files]
      summary: Try one again that failed.
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/file"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/proposals:
    get:
      operationId: getProposals
      tags: [cluster]
      summary: "What waits for a second person in the cluster, and what became of it."
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/proposals/{id}:
    get:
      operationId: getProposalsId
      tags: [cluster]
      summary: Exactly what would be done.
      parameters: [{$ref: "#/components/parameters/id"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/proposals/{id}/approve:
    post:
      operationId: postProposalsIdApprove
      tags: [cluster]
      summary: "Let it be done, as the second person."
      parameters: [{$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/proposals/{id}/reject:
    post:
      operationId: postProposalsIdReject
      tags: [cluster]
      summary: "Let it not be done."
      parameters: [{$ref: "#/components/parameters/id"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1:
    get:
      operationId: getRoutes
      tags: [cluster]
      summary: What there is here.
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/status:
    get:
      operationId: getStatus
      tags: [cluster]
      summary: Everything that needs a person, as this node sees it.
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/nodes:
    get:
      operationId: getNodes
      tags: [cluster]
      summary: The nodes.
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/nodes/{node}/drain:
    post:
      operationId: postNodesNodeDrain
      tags: [cluster]
      summary: The node gives away all that it leads, and leads nothing until this ends; GET /v1/leaders there says what is left.
      parameters: [{name: node, in: path, required: true, description: Name of a node., schema: {type: string}}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}, ttl_ms: {type: integer}, force: {type: boolean}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/nodes/{node}/undrain:
    post:
      operationId: postNodesNodeUndrain
      tags: [cluster]
      summary: The node may lead again.
      parameters: [{name: node, in: path, required: true, description: Name of a node., schema: {type: string}}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/node:
    get:
      operationId: getNode
      tags: [cluster]
      summary: The node that answers, and how long its loops and writers take.
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/shards:
    get:
      operationId: getShards
      tags: [cluster]
      summary: The routing numbers, with leader and what is pending. Without limit, all of them.
      parameters: [{$ref: "#/components/parameters/node"}, {$ref: "#/components/parameters/unhealthy"}, {$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/shards/{aba}:
    get:
      operationId: getShardsAba
      tags: [cluster]
      summary: "One routing number: replicas, pending, next window, uploads."
      parameters: [{$ref: "#/components/parameters/aba"}, {$ref: "#/components/parameters/stale"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/shards/{aba}/hold:
    post:
      operationId: postShardsAbaHold
      tags: [cluster]
      summary: Nothing new goes to the bank until the hold is released or its time is over.
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}, ttl_ms: {type: integer}, stream: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/shards/{aba}/release:
    post:
      operationId: postShardsAbaRelease
      tags: [cluster]
      summary: End that hold.
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string}, stream: {type: string}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/leaders:
    get:
      operationId: getLeaders
      tags: [cluster]
      summary: What the node that answers leads, without which nodes that has no majority, and why a drained node leads it still.
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/shards/{aba}/proposals:
    get:
      operationId: getShardsAbaProposals
      tags: [cluster]
      summary: "What waits for a second person in this routing number, and what became of it."
      parameters: [{$ref: "#/components/parameters/aba"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/leaders/{aba}:
    get:
      operationId: getLeadersAba
      tags: [cluster]
      summary: Who leads a routing number.
      parameters: [{$ref: "#/components/parameters/aba"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
    post:
      operationId: postLeadersAba
      tags: [cluster]
      summary: Hand leadership over, to a node or to the best replica.
      parameters: [{$ref: "#/components/parameters/aba"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {to: {type: string}, force: {type: boolean}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/endpoints:
    get:
      operationId: getEndpoints
      tags: [cluster]
      summary: Where files go, and whether this node can reach it.
      parameters: [{$ref: "#/components/parameters/from"}, {$ref: "#/components/parameters/limit"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/endpoints/{endpoint}:
    get:
      operationId: getEndpointsEndpoint
      tags: [cluster]
      summary: One endpoint.
      parameters: [{$ref: "#/components/parameters/endpoint"}]
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "default": {$ref: "#/components/responses/Problem"}
  /v1/config:
    get:
      operationId: getConfig
      tags: [cluster]
      summary: The configuration, in the form that POST takes.
      responses:
        "200": {$ref: "#/components/responses/Yaml"}
        "default": {$ref: "#/components/responses/Problem"}
    post:
      operationId: postConfig
      tags: [cluster]
      summary: Make the configuration what the content says; with dry_run only tell the difference.
      parameters: [{$ref: "#/components/parameters/dry_run"}, {$ref: "#/components/parameters/allow"}]
      requestBody: {required: true, content: {application/yaml: {schema: {type: string}}}}
      responses:
        "200": {$ref: "#/components/responses/Document"}
        "202": {$ref: "#/components/responses/Proposed"}
        "default": {$ref: "#/components/responses/Problem"}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: "A token as 'shardgate tokens create' makes it."}
    certificate: {type: mutualTLS, description: "A certificate of a person or program, as 'shardgate init' makes it."}
  parameters:
    idempotency_key: {name: Idempotency-Key, in: header, required: false, description: "The id of a payment that comes alone and has none.", schema: {type: string}}
    traceparent: {name: traceparent, in: header, required: false, description: "W3C Trace Context: the payments keep it.", schema: {type: string}}
    aba: {name: aba, in: path, required: true, description: "Routing number, nine digits.", schema: {type: string, pattern: "^[0-9]{9}$"}}
    id: {name: id, in: path, required: true, description: "Id of a transfer or a proposal, or number of an item.", schema: {type: string, maxLength: 64}}
    webhook: {name: webhook, in: path, required: true, description: "Its name in the configuration.", schema: {type: string}}
    file: {name: file, in: path, required: true, description: "Number or name of a file.", schema: {type: string}}
    endpoint: {name: endpoint, in: path, required: true, description: "Name of an endpoint.", schema: {type: string}}
    from: {name: from, in: query, description: "Go on behind this, as next of the page before says.", schema: {type: integer}}
    limit: {name: limit, in: query, description: "Rows of a page.", schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
    stale: {name: stale, in: query, description: "Any replica may answer, with what it has.", schema: {type: boolean}}
    reveal: {name: reveal, in: query, description: "Whole account numbers; needs the role reveal.", schema: {type: boolean}}
    state: {name: state, in: query, description: "Only those in this state.", schema: {type: string, enum: [pending, in_file, cancelled, held, quarantined, returned, prenote_failed, changed, reconciled]}}
    reason: {name: reason, in: query, description: "Stands in the events and in the audit trail.", schema: {type: string, maxLength: 256}}
    name: {name: name, in: query, description: "Part of the receiver's name.", schema: {type: string}}
    amount: {name: amount, in: query, description: "As 12.50.", schema: {type: string}}
    trace: {name: trace, in: query, description: "A trace number, or its last seven digits.", schema: {type: string}}
    date: {name: date, in: query, description: "A day as 2026-11-23.", schema: {type: string, format: date}}
    members: {name: members, in: query, description: "Its payments.", schema: {type: boolean}}
    sent: {name: sent, in: query, description: "As it goes to the bank.", schema: {type: boolean}}
    by: {name: by, in: query, description: "Whose acts.", schema: {type: string}}
    verb: {name: verb, in: query, description: "Which verb.", schema: {type: string}}
    since: {name: since, in: query, description: "From this time on.", schema: {type: string}}
    node: {name: node, in: query, description: "Led by this node.", schema: {type: string}}
    unhealthy: {name: unhealthy, in: query, description: "Only those with trouble.", schema: {type: boolean}}
    routing_number: {name: routing_number, in: query, description: "Only of this one; of a file that names none itself.", schema: {type: string, pattern: "^[0-9]{9}$"}}
    kind: {name: kind, in: query, description: "Only events of this kind, as file.hold, or family, as file.", schema: {type: string}}
    lenient: {name: lenient, in: query, description: "Rules of 'ach check' that it may break, with commas between.", schema: {type: string}}
    dry_run: {name: dry_run, in: query, description: "Only tell the difference, or whether it is right.", schema: {type: boolean}}
    allow: {name: allow, in: query, description: "retire: routing numbers may stop taking new payments.", schema: {type: string, enum: [retire]}}
  responses:
    Text: {description: One line or more for people and machines., content: {text/plain: {schema: {type: string}}}}
    Yaml: {description: The configuration., content: {application/yaml: {schema: {type: string}}}}
    Bytes: {description: The bytes., content: {application/octet-stream: {schema: {type: string, format: binary}}}}
    Stream: {description: "An event at a time: id, event (its kind) and data (JSON).", content: {text/event-stream: {schema: {type: string}}}}
    Document: {description: "What the tool prints with -o json (docs/cli.md).", content: {application/json: {schema: {$ref: "#/components/schemas/Document"}}}}
    Proposed: {description: "A second person must approve it first: proposal is its id.", content: {application/json: {schema: {$ref: "#/components/schemas/Document"}}}}
    Submitted: {description: "Of an object its result; of a list, also of one, all of them.", content: {application/json: {schema: {oneOf: [{$ref: "#/components/schemas/Result"}, {$ref: "#/components/schemas/Results"}]}}}}
    Problem: {description: "Why not. With 429 and 503 the header Retry-After says when to come again.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  schemas:
    Document: {type: object}
    Problem:
      type: object
      required: [type, title, status, detail, code]
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer}
        detail: {type: string, description: "What, why, and what to do."}
        code: {type: string, description: One word for programs.}
        field: {type: string, description: "Of a payment that was rejected, the key that is wrong."}
    Result:
      type: object
      required: [id, outcome, index, line]
      properties:
        id: {type: string}
        shard: {type: [string, "null"]}
        outcome: {type: string, enum: [accepted, folded, rejected, refused, unavailable, unknown]}
        index: {type: integer, description: Log index of the first acceptance.}
        line: {type: integer, description: Where it stands in the content.}
        reason: {type: string}
        rule: {type: string, description: "Of one that is rejected: the rule of 'ach check' that it would break, or payment."}
        field: {type: string, description: The key that is wrong.}
        state: {type: string, enum: [cancelled, abandoned, held], description: "It folded and is not paid, or it waits until somebody lets it go."}
        note: {type: string}
        next_window:
          description: With which window it goes.
          type: object
          required: [name, closes_at]
          properties: {name: {type: string}, closes_at: {type: string, format: date-time}}
        effective_date: {type: string, format: date, description: That it has then.}
        stream: {type: string, description: "With which one it goes, where the routing number has streams."}
    Results:
      type: object
      required: [v, results, accepted, folded, rejected, refused, unavailable, unknown]
      properties:
        v: {type: integer}
        results: {type: array, items: {$ref: "#/components/schemas/Result"}}
        accepted: {type: integer}
        folded: {type: integer}
        rejected: {type: integer}
        refused: {type: integer}
        unavailable: {type: integer}
        unknown: {type: integer}
    Transfer:
      description: docs/configuration.md has each key with its limits.
      type: object
      additionalProperties: false
      properties:
        id: {type: string}
        routing_number: {type: string}
        originator: {type: string}
        sec: {type: string}
        entry_description: {type: string}
        side: {type: string}
        account_type: {type: string}
        rdfi: {type: string}
        account: {type: string}
        amount: {type: integer, description: Cents.}
        name: {type: string}
        individual_id: {type: string}
        discretionary: {type: string}
        check_serial: {type: string}
        terminal_city: {type: string}
        terminal_state: {type: string}
        payment_type: {type: string}
        addenda: {type: array, items: {type: string}}
        prenote: {type: boolean}
        same_day: {type: boolean}
        hold: {type: boolean, description: It is accepted as held.}
        effective_date: {type: string, format: date}
        reverses: {type: string}
        retries: {type: string}
        after_prenote: {type: string}
        metadata: {}
