"""A client that validates every request and answer against docs/openapi.yaml."""

import copy
import datetime
import json
import os
import re
import urllib.parse

import jsonschema
import yaml

from harness import ROOT, Failure, check, same

EXAMPLES = os.path.join(ROOT, "scripts", "reference", "api_examples.json")
EXAMPLE_LINES = 3
EXAMPLE_TEXT_SIZE = 600
FORMATS = jsonschema.FormatChecker(["date"])


@FORMATS.checks("date-time", raises=ValueError)
def is_time(value):
    return not isinstance(value, str) or bool(datetime.datetime.strptime(value, "%Y-%m-%dT%H:%M:%S.%fZ"))


def load():
    with open(os.path.join(ROOT, "docs", "openapi.yaml"), encoding="utf-8") as f:
        return yaml.load(f, Loader=yaml.CSafeLoader)


def operations(spec):
    """Return {(method, path): operation}."""
    return {(method.upper(), path): operation for path, methods in spec["paths"].items() for method, operation in methods.items()}


def shortened(value, directory):
    """Return a value as an example: with the first element of each list, and the beginning of each text."""
    if isinstance(value, dict):
        return {key: shortened(one, directory) for key, one in value.items()}
    if isinstance(value, list):
        return [shortened(one, directory) for one in value[:1]]
    if isinstance(value, str):
        lines = value.replace(directory, "/srv/shardgate").splitlines(keepends=True)
        return "".join(line[:EXAMPLE_TEXT_SIZE] for line in lines[:EXAMPLE_LINES])
    return value


class Contract:
    """docs/openapi.yaml, and which parts of it real traffic has exercised."""

    def __init__(self):
        self.spec = load()
        self.operations = operations(self.spec)
        self.seen = {}  # By operationId: its first successful request and answer.
        # The published schemas allow new keys, so that clients survive an upgrade. Here an undocumented key fails.
        self.components = copy.deepcopy(self.spec["components"])
        for schema in self.components["schemas"].values():
            jsonschema.Draft202012Validator.check_schema(schema)
            if "properties" in schema:
                schema["additionalProperties"] = False

    def validate(self, schema, value, what):
        validator = jsonschema.Draft202012Validator(schema | {"components": self.components}, format_checker=FORMATS)
        errors = [leaf for error in validator.iter_errors(value) for leaf in error.context or [error]]
        if errors:
            found = "\n".join(f"  {'/'.join(map(str, e.absolute_path))}: {e.message[:300]}" for e in errors[:10])
            raise Failure(f"{what} does not match docs/openapi.yaml (edit scripts/reference/api_schemas.yaml):\n{found}")

    def response(self, operation, status):
        response = operation["responses"].get(str(status), operation["responses"]["default"])
        return self.components["responses"][response["$ref"].rpartition("/")[2]] if "$ref" in response else response

    def note_answer(self, operation, body, answer):
        name = operation["operationId"]
        content = self.response(operation, answer.status)["content"]
        check(answer.type in content, f"{name}: {answer.status} with {answer.type} is not documented: {answer.text[:300]}")
        value = answer.json() if answer.type.endswith("json") else answer.text
        self.validate(content[answer.type]["schema"], value, f"the answer {answer.status} of {name}")
        if 200 <= answer.status < 300:
            self.seen.setdefault(name, {"status": answer.status, "answer": value} | ({"request": body} if body else {}))
        elif answer.type == "application/problem+json":
            self.seen.setdefault("problem", {"answer": value})
        return value

    def note_webhook(self, name, payload, answer):
        operation = self.spec["webhooks"][name]["post"]
        self.validate(operation["requestBody"]["content"]["application/json"]["schema"], payload, f"the webhook payload {name}")
        if answer:
            self.validate(operation["responses"]["2XX"]["content"]["application/json"]["schema"], answer, f"the answer to {name}")
        self.seen.setdefault(operation["operationId"], {"request": payload} | ({"answer": answer} if answer else {}))

    def every_operation(self):
        return list(self.operations.values()) + [hook["post"] for hook in self.spec["webhooks"].values()]

    def check_complete(self):
        missing = [one["operationId"] for one in self.every_operation() if one["operationId"] not in self.seen]
        same(missing, [], "operations that never succeeded in tests/cluster/test_openapi.py")

    def check_examples(self):
        for operation in self.every_operation():
            parts = [operation.get("requestBody", {}), *operation["responses"].values()]
            examples = [media for part in parts for media in part.get("content", {}).values() if "example" in media]
            check(examples, f"{operation['operationId']} has no example. Run this test with SHARDGATE_RECORD=1, then scripts/docs.")
            for media in examples:
                self.validate(media["schema"], media["example"], f"an example of {operation['operationId']}")

    def record_examples(self, directory):
        lines = [f"{json.dumps(name)}: {json.dumps(shortened(one, directory))}" for name, one in sorted(self.seen.items())]
        with open(EXAMPLES, "w", encoding="utf-8") as f:
            f.write("{\n" + ",\n".join(lines) + "\n}\n")


class Client:
    """Calls operations by their path templates. send(method, target, body, media type) returns a test_http.Answer."""

    def __init__(self, contract, send, **defaults):
        self.contract = contract
        self.send = send
        self.defaults = defaults

    def call(self, method, path, body=None, status=200, **arguments):
        """Return the validated answer. Arguments that the path does not name go into the query."""
        operation = self.contract.operations[method, path]
        parameters = {p["name"]: p for p in operation.get("parameters", [])}
        names = re.findall(r"\{(\w+)\}", path)
        values = {name: self.defaults[name] for name in names if name in self.defaults} | arguments
        for name, value in values.items():
            self.contract.validate(parameters[name]["schema"], value, f"the parameter {name} of {method} {path}")
        query = {name: json.dumps(value) if isinstance(value, bool) else value for name, value in values.items() if name not in names}
        target = path.format(**values) + ("?" + urllib.parse.urlencode(query) if query else "")
        kind = next(iter(operation["requestBody"]["content"])) if body is not None else None
        if body is not None and status < 207:
            self.contract.validate(operation["requestBody"]["content"][kind]["schema"], body, f"the request {method} {path}")
        answer = self.send(method, target, body, kind)
        same(answer.status, status, f"{method} {target}: {answer.text[:500]}")
        return self.contract.note_answer(operation, body, answer)

    def get(self, path, **more):
        return self.call("GET", path, **more)

    def post(self, path, body=None, **more):
        return self.call("POST", path, body, **more)

    def delete(self, path, **more):
        return self.call("DELETE", path, **more)
