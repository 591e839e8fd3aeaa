"""Turn api_schemas.yaml and the tables that api_types.c prints into JSON Schemas."""

import re
from typing import Any

Json = dict[str, Any]

BASIC_TYPES: dict[str, Json] = {
    "text": {"type": "string"},
    "int": {"type": "integer", "format": "int64"},
    "bool": {"type": "boolean"},
    "time": {"type": "string", "format": "date-time"},
    "date": {"type": "string", "format": "date"},
    "aba": {"type": "string", "pattern": "^[0-9]{9}$"},
    "trace": {"type": "string", "pattern": "^[0-9]{15}$"},
    "scalar": {"type": ["string", "integer"]},
    "nothing": {"type": "null"},
}
KEY = re.compile(r"(?P<base>\w+|\([^)]*\))(?P<arrays>(\[\])*)(?P<null>\??)(?: (?P<doc>.+))?")
ORIGINALS = ("reverses", "retries", "corrects")


def ref(name: str) -> Json:
    return {"$ref": f"#/components/schemas/{name}"}


def nullable(schema: Json) -> Json:
    if "$ref" in schema:
        return {"anyOf": [schema, BASIC_TYPES["nothing"]]}
    if "type" not in schema:
        return schema
    return schema | {"type": [schema["type"], "null"]} | ({"enum": schema["enum"] + [None]} if "enum" in schema else {})


class Schemas:
    """The schemas of the API. An unknown name or a missing description raises ValueError."""

    def __init__(self, entries: Json, types: Json) -> None:
        self.entries = entries
        self.enums: dict[str, list[str]] = types["enums"]
        self.fields: list[Json] = types["transfer_fields"]

    def all(self) -> Json:
        published = {name: {"description": e["doc"]} | self.entry(name) for name, e in self.entries.items() if name[0].isupper()}
        return self.transfers() | published

    def entry(self, name: str) -> Json:
        entry = self.entries[name]
        if "raw" in entry:
            return dict(entry["raw"])
        if "any" in entry:
            return {"anyOf": [self.type_of(one) for one in entry["any"]]}
        if "table" in entry or "values" in entry:
            from_table = self.enums[entry["table"]] if "table" in entry else []
            return {"type": "string", "enum": list(dict.fromkeys(from_table + entry.get("values", [])))}
        properties, required = self.keys(name)
        return {"type": "object"} | ({"required": required} if required else {}) | {"properties": properties}

    def keys(self, name: str) -> tuple[Json, list[str]]:
        """Return the properties of an object, and the names of those that are always present."""
        if name == "transfer_fields":
            return self.shown_fields(), [f["name"] for f in self.fields if f["required"]]
        entry = self.entries[name]
        properties: Json = {}
        required: list[str] = []
        for other in entry.get("with", []):
            more, always = self.keys(other)
            properties |= more
            required += always
        for key, text in entry.get("keys", {}).items():
            properties[key.rstrip("?")] = self.property(f"{name}.{key}", text)
            required += [] if key.endswith("?") else [key]
        for other in entry.get("may_have", []):
            for key, schema in self.keys(other)[0].items():
                properties.setdefault(key, schema)
        return properties, list(dict.fromkeys(required))

    def type_of(self, base: str) -> Json:
        if base.startswith("("):
            return {"type": "string", "enum": base[1:-1].split("|")}
        if base in BASIC_TYPES:
            return BASIC_TYPES[base]
        if base not in self.entries or not base[0].isupper():
            raise ValueError(f"api_schemas.yaml has no schema {base}")
        return ref(base)

    def property(self, where: str, text: str) -> Json:
        match = KEY.fullmatch(text)
        if match is None:
            raise ValueError(f"api_schemas.yaml: {where} must be a type and a description")
        schema = self.type_of(match["base"])
        doc = match["doc"] or self.entries.get(match["base"], {}).get("doc")
        if not doc:
            raise ValueError(f"api_schemas.yaml: {where} needs a description")
        for _ in range(len(match["arrays"]) // 2):
            schema = {"type": "array", "items": schema}
        return (nullable(schema) if match["null"] else schema) | {"description": doc}

    def shown_fields(self) -> Json:
        """Return the fields of a payment as answers show them. Masks and NACHA records exceed the limits of input."""
        shown = {}
        for field in self.fields:
            schema = {key: value for key, value in field["schema"].items() if key in ("type", "format", "pattern", "enum")}
            if "items" in field["schema"]:
                schema["items"] = BASIC_TYPES["text"]
            if field["name"] == "sec":
                schema["enum"] = schema["enum"] + self.enums["passed_sec"]
            shown[field["name"]] = schema | {"description": field["doc"]}
        return shown

    def input_object(self, description: str, required: list[str]) -> Json:
        properties = {}
        for field in self.fields:
            schema = field["schema"] if field["required"] else nullable(field["schema"])
            properties[field["name"]] = schema | {"description": field["doc"], "examples": [field["example"]]}
        return {"description": description, "type": "object", "additionalProperties": False, "required": required, "properties": properties}

    def transfers(self) -> Json:
        """Return the schemas of what POST /v1/transfers takes."""
        required = [f["name"] for f in self.fields if f["required"] and f["name"] != "id"]
        id_rule = "The id is required unless the header Idempotency-Key gives it. A null means that the field is absent."
        follow_up = self.input_object(f"A reversal, retry or correction, which takes its other fields from the original. {id_rule}",
                                      ["routing_number"])
        follow_up["not"] = {"properties": {name: BASIC_TYPES["nothing"] for name in ORIGINALS}}
        return {"Transfer": self.input_object(f"A payment to submit. {id_rule}", required), "FollowUpTransfer": follow_up}
