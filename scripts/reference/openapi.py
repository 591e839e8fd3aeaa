"""Make docs/openapi.yaml and docs/reference/routes.md.

The routes come from verbs.def (api.c), the schemas from api_schemas.yaml and the tables (api_types.c), and the examples
from api_examples.json, which tests/cluster/test_openapi.py records.
"""

import json
import re
from pathlib import Path

import yaml  # type: ignore

from api_schemas import BASIC_TYPES, Json, Schemas, ref

HERE = Path(__file__).resolve().parent
JSON = "application/json"

HEAD = {
    "openapi": "3.1.0",
    "info": {
        "title": "Shardgate",
        "version": "1",
        "description": "Submit ACH payments, follow them to the bank, and operate the cluster. Any node answers. "
                       "Later versions may add keys to answers and values to enums.",
        "license": {"name": "Apache-2.0", "url": "https://www.apache.org/licenses/LICENSE-2.0"},
    },
    "servers": [{"url": "{scheme}://{node}",
                 "variables": {"scheme": {"default": "https", "enum": ["https", "http"]}, "node": {"default": "127.0.0.1:7480"}}}],
    "security": [{"token": []}, {"certificate": []}],
}
SECURITY_SCHEMES = {
    "token": {"type": "http", "scheme": "bearer", "description": "A token from `shardgate tokens create`."},
    "certificate": {"type": "mutualTLS", "description": "A user's or service's certificate from `shardgate init`."},
}

# Generated clients depend on the tags, which go by the first name in the path. All other paths are "cluster".
TAGS = {
    "health": ("ping", "livez", "readyz", "health", "metrics"),
    "payments": ("transfers", "find", "ledger", "limits", "returns", "return-rates", "changes", "exceptions"),
    "files": ("windows", "files", "inbound"),
}

# The answers that are not JSON: description, media type and schema.
TEXT = BASIC_TYPES["text"]
OTHER_ANSWERS: dict[str, tuple[str, str, Json]] = {
    "Text": ("Plain text.", "text/plain", TEXT),
    "Yaml": ("The configuration.", "application/yaml", TEXT),
    "Bytes": ("Up to 4 MiB of the file. A shorter part is the last one.", "application/octet-stream", TEXT | {"format": "binary"}),
    "Stream": ("Server-Sent Events. The data of each is a StreamEvent.", "text/event-stream", TEXT),
}

# The statuses of an operation whose answer is not always 200. Those listed under PROBLEMS answer with a Problem.
READINESS = {"200": "The node takes requests.", "503": "The node is starting, leaving, drained or without a quorum."}
STATUSES = {
    "getPing": READINESS,
    "getReadyz": READINESS,
    "getHealth": READINESS,
    "getHealthAba": {"200": "This node leads the shard.", "503": "This node does not lead the shard."},
    "postTransfers": {"200": "An idempotent replay, a dry run, or a list whose payments were all taken.",
                      "201": "The payment is accepted.", "207": "Some payments of the list were not taken."},
    "postFiles": {"200": "An idempotent replay, or a dry run.", "201": "The file is accepted.",
                  "207": "Some payments have no result yet. Send the file again."},
}
PROBLEMS = {
    "postTransfers": {"409": "The id belongs to a different payment.", "410": "The id belongs to a payment that retention has removed.",
                      "422": "The payment is invalid."},
    "postFiles": {"409": "The file was canceled, or its id belongs to a different file.", "422": "The file is invalid."},
}
HEADERS = {
    "postTransfers": {"traceparent": "A W3C trace context, which the payments keep.",
                      "Idempotency-Key": "The id of a single payment that has none."},
    "getEvents": {"Last-Event-ID": "Resume this event's shard after this event."},
}

# By name: operationId, summary, the schema of the payload, and the schema of the receiver's answer.
WEBHOOKS = {
    "events": ("eventsWebhook", "Events of one shard", "EventsPayload", None),
    "screening": ("screeningWebhook", "Payments to screen before they go into a file", "ScreeningPayload", "ScreeningAnswer"),
    "achgateway": ("achgatewayWebhook", "One event, for a webhook with form: achgateway", "GatewayPayload", None),
}
WEBHOOK_HEADERS = {
    "webhook-id": "The message's ID. A retry of the same events repeats it.",
    "webhook-timestamp": "The Unix time of this delivery.",
    "webhook-signature": "The HMAC-SHA-256 signature, as Standard Webhooks defines it.",
}

# The command line adds these keys to rows when it joins the answers of several shards or nodes.
ADDED_COLUMNS = ("routing_number", "node")


class Dumper(yaml.SafeDumper):  # type: ignore
    def ignore_aliases(self, data: object) -> bool:
        return True


def operation_id(route: Json) -> str:
    words = re.findall(r"[a-z]+", route["path"].removeprefix("/v1")) or ["routes"]
    return str(route["method"]).lower() + "".join(word.capitalize() for word in words)


def tag_of(path: str) -> str:
    first = (path.removeprefix("/v1").split("/") + [""])[1]
    return "files" if path == "/v1/events" else next((tag for tag, names in TAGS.items() if first in names), "cluster")


def role_of(route: Json) -> str:
    own = ", or `submit` for the caller's own payment" if route["is_for_submitter"] else route["role_note"] or ""
    return f"`{route['role']}`{own}" if route["role"] else ""


def argument_schema(argument: Json) -> Json:
    if "choices" in argument:
        return TEXT | {"enum": argument["choices"].split("|")}
    if argument["type"] == "integer" and argument["name"] != "id":  # Existing clients pass every id as a string.
        return BASIC_TYPES["int"] | {"minimum": argument["min"]}
    return {"boolean": BASIC_TYPES["bool"], "date": BASIC_TYPES["date"], "aba": BASIC_TYPES["aba"],
            "state": ref("PaymentState")}.get(argument["type"], TEXT)


def headers(descriptions: dict[str, str], is_required: bool) -> list[Json]:
    return [{"name": name, "in": "header", "required": is_required, "description": text, "schema": TEXT}
            for name, text in descriptions.items()]


def parameters(route: Json) -> list[Json]:
    shard = {"name": "aba", "in": "path", "type": "aba", "required": True, "help": "Routing number of the shard"}
    arguments = ([shard] if "{aba}" in route["path"] else []) + [a for a in route["arguments"] if a["in"] != "body"]
    found = [{"name": a["name"], "in": a["in"], "required": a["required"], "description": a["help"] + ".", "schema": argument_schema(a)}
             for a in arguments]
    return found + headers(HEADERS.get(operation_id(route), {}), False)


def media(schema: Json, example: Json, key: str) -> Json:
    return {"schema": schema} | ({"example": example[key]} if key in example else {})


def request_body(route: Json, example: Json) -> Json:
    if route["answer"] == "Submitted":
        one = [ref("Transfer"), ref("FollowUpTransfer")]
        schema = {"anyOf": one + [{"type": "array", "items": {"anyOf": one}}]}
        texts = {"application/jsonl": {"schema": TEXT}, "text/csv": {"schema": TEXT}}
        return {"required": True, "content": {JSON: media(schema, example, "request")} | texts}
    if route["takes"] != JSON:
        schema = next(schema for _, kind, schema in OTHER_ANSWERS.values() if kind == route["takes"])
        return {"required": True, "content": {route["takes"]: media(schema, example, "request")}}
    arguments = [a for a in route["arguments"] if a["in"] == "body"]
    required = [a["name"] for a in arguments if a["required"]]
    properties = {a["name"]: argument_schema(a) | {"description": a["help"] + "."} for a in arguments}
    body = {"type": "object", "additionalProperties": False} | ({"required": required} if required else {}) | {"properties": properties}
    return {"required": bool(required), "content": {JSON: media(body, example, "request")}}


def responses(route: Json, example: Json, schemas: Json) -> Json:
    name, answer = operation_id(route), route["answer"]
    description, kind, schema = OTHER_ANSWERS.get(answer) or (schemas[answer]["description"], JSON, ref(answer))
    found: Json = {}
    for status, text in STATUSES.get(name, {"200": description}).items():
        content = media(schema, example if status == str(example.get("status")) else {}, "answer")
        if answer == "Stream":
            content["x-data-schema"] = ref("StreamEvent")
        found[status] = {"description": text, "content": {kind: content}}
    if route["may_propose"]:
        proposal = media(ref("Plan" if answer == "Plan" else "Proposed"), example if example.get("status") == 202 else {}, "answer")
        found["202"] = {"description": "Four eyes apply: a second person must approve it first.", "content": {JSON: proposal}}
    problem = {"$ref": "#/components/responses/Problem"}
    return found | {status: problem | {"description": text} for status, text in PROBLEMS.get(name, {}).items()} | {"default": problem}


def operation(route: Json, examples: Json, schemas: Json) -> Json:
    name = operation_id(route)
    example = examples.get(name, {})
    found: Json = {"operationId": name, "tags": [tag_of(route["path"])], "summary": route["summary"]}
    if route["role"]:
        found["description"] = f"Needs the role {role_of(route)}."
    elif not route["path"].startswith("/v1"):
        found["security"] = [{}]
    if parameters(route):
        found["parameters"] = parameters(route)
    if route["takes"]:
        found["requestBody"] = request_body(route, example)
    return found | {"responses": responses(route, example, schemas)}


def webhook(name: str, examples: Json) -> Json:
    operation_name, summary, payload, answer = WEBHOOKS[name]
    example = examples.get(operation_name, {})
    taken: Json = {"description": "The receiver has taken the request. After any other answer it is sent again."}
    if answer:
        taken["content"] = {JSON: media(ref(answer), example, "answer")}
    return {"post": {"operationId": operation_name, "tags": ["webhooks"], "summary": summary, "security": [{}],
                     "parameters": headers(WEBHOOK_HEADERS, False),
                     "requestBody": {"required": True, "content": {JSON: media(ref(payload), example, "request")}},
                     "responses": {"2XX": taken}}}


def property_of(schema: Json, key: str, schemas: Json) -> Json | None:
    """Return the schema of a key of an object, or of an array's elements. Return None if there is no such key."""
    if "$ref" in schema:
        return property_of(schemas[schema["$ref"].rpartition("/")[2]], key, schemas)
    inner = schema.get("anyOf", []) + ([schema["items"]] if "items" in schema else [])
    found: list[Json | None] = [schema.get("properties", {}).get(key)] + [property_of(one, key, schemas) for one in inner]
    return next(filter(None, found), None)


def check_columns(routes: list[Json], columns: Json, schemas: Json) -> None:
    """Raise ValueError if the command line has a column for a key that the rows of the answer lack."""
    wrong = []
    for route in routes:
        for name, keys in columns[route["verb"]].items():
            rows = property_of(schemas.get(route["answer"], {}), name, schemas)
            for key in keys if rows else []:
                schema = rows
                for part in key.split("."):
                    schema = schema and property_of(schema, part, schemas)
                if not schema and key not in ADDED_COLUMNS:
                    wrong.append(f"{route['verb']}: {name}.{key}")
    if wrong:
        raise ValueError(f"api_schemas.yaml lacks the keys of these columns: {', '.join(wrong)}")


def openapi_yaml(api: Json, types: Json) -> str:
    schemas = Schemas(yaml.safe_load((HERE / "api_schemas.yaml").read_text(encoding="utf-8")), types).all()
    check_columns(api["routes"], types["columns"], schemas)
    examples = json.loads((HERE / "api_examples.json").read_text(encoding="utf-8"))
    paths: Json = {}
    for route in api["routes"]:
        paths.setdefault(route["path"], {})[route["method"].lower()] = operation(route, examples, schemas)
    problem = {"description": "An error. With 429 and 503, the header Retry-After says when to try again.",
               "content": {"application/problem+json": media(ref("Problem"), examples.get("problem", {}), "answer")}}
    document = HEAD | {"paths": paths, "webhooks": {name: webhook(name, examples) for name in WEBHOOKS},
                       "components": {"securitySchemes": SECURITY_SCHEMES, "responses": {"Problem": problem}, "schemas": schemas}}
    return str(yaml.dump(document, Dumper=Dumper, sort_keys=False, default_flow_style=None, width=140))


def routes_markdown(api: Json) -> str:
    lines = ["# HTTP routes", "",
             "[openapi.yaml](../openapi.yaml) has the types, the schema of each answer, and examples.",
             "[HTTP API](../submitting.md#http-api) explains authentication,",
             "paging and errors. Arguments in **bold** are required. They go into the query, except that a POST "
             "takes them as a JSON object", "unless its body is a payment or a file."]
    groups: dict[str, list[Json]] = {}
    for route in api["routes"]:
        groups.setdefault(route["group"], []).append(route)
    for group, routes in groups.items():
        lines += ["", f"## {group}", "", "| route | purpose | role | arguments | answer |", "|---|---|---|---|---|"]
        for r in routes:
            arguments = ", ".join(f"**`{a['name']}`**" if a["required"] else f"`{a['name']}`" for a in r["arguments"] if a["in"] != "path")
            lines.append(f"| `{r['method']} {r['path']}` | {r['summary']} | {role_of(r)} | {arguments} | {r['answer']} |")
    lines += ["", "## Verbs without a route", "", "| verb | reason |", "|---|---|"]
    lines += [f"| `{one['verb']}` | {one['why']} |" for one in api["without_route"]]
    return "\n".join(lines) + "\n"
