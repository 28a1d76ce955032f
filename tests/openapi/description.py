"""docs/reference/openapi.yaml, and a judge of responses by it."""
import json, urllib.parse

import yaml
from openapi_schema_validator import OAS30Validator

from tests.support import ROOT
from tests.support.web import exchange

PATH = ROOT / "docs" / "reference" / "openapi.yaml"
DESCRIPTION = yaml.safe_load(PATH.read_text())


def strict(part):
    """Without references, and with no key allowed that is not described. The file allows them, for later versions."""
    if isinstance(part, list):
        return [strict(each) for each in part]
    if not isinstance(part, dict):
        return part
    if "$ref" in part:
        _, _, kind, name = part["$ref"].split("/")
        return strict(DESCRIPTION["components"][kind][name])
    return {**({"additionalProperties": False} if "properties" in part else {}), **{key: strict(value) for key, value in part.items()}}


OPERATIONS = {operation["operationId"]: dict(strict(operation), method=method.upper(), path=path)
              for path, methods in DESCRIPTION["paths"].items() for method, operation in methods.items()}


def faults(operation, status, body, headers):
    """What the description does not allow in this response."""
    response = operation["responses"].get(str(status), operation["responses"]["default"])
    kinds, kind = response.get("content", {}), headers.get_content_type()
    for name, header in response.get("headers", {}).items():
        yield from (error.message for error in OAS30Validator(header["schema"]).iter_errors(headers.get(name)))
    if not kinds and not body:
        return
    if kind not in kinds:
        yield "%d has no content of type %s" % (status, kind)
        return
    value = json.loads(body) if kind == "application/json" else body.decode()
    yield from ("%s: %s" % (error.json_path, error.message) for error in OAS30Validator(kinds[kind]["schema"]).iter_errors(value))


class Judge:
    """Makes requests from the description, judges each response, and remembers what has succeeded."""

    def __init__(self, address, tokens, headers=None):
        self.address, self.tokens, self.headers, self.succeeded = address, tokens, headers or {}, set()

    def __call__(self, name, body=None, /, want=200, headers=None, **arguments):
        operation = OPERATIONS[name]
        described = {each["name"]: each for each in operation.get("parameters", [])}
        for key, value in arguments.items():
            OAS30Validator(described[key]["schema"]).validate(value)
        query = {key: json.dumps(value).strip('"') for key, value in arguments.items() if described[key]["in"] == "query"}
        target = operation["path"].format(**arguments) + ("?" + urllib.parse.urlencode(query) if query else "")
        sent = {key: value for key, value in arguments.items() if described[key]["in"] == "header"}
        if headers is None:
            headers = {"Authorization": "Bearer " + self.tokens[operation["x-tokens"][0]]} if "x-tokens" in operation else {}
        status, answer, fields = exchange(self.address, operation["method"], target, body, {**self.headers, **sent, **headers})
        self.headers_seen = fields
        assert want in (None, status), (target, status, answer)
        assert not (wrong := list(faults(operation, status, answer, fields))), (target, wrong)
        if status < 300:
            self.succeeded |= {name, *("%s %s" % (name, key) for key in arguments)}
        if want is None:
            return status
        return json.loads(answer) if fields.get_content_type() == "application/json" else answer
