"""Strict JSON schemas for kubeconform: of Kubernetes from the swagger.json in its Go module, of other kinds from their definitions."""
import json, pathlib, subprocess
from typing import Any, Iterator

import yaml

from tests.helm import chart

Schema = dict[str, Any]

PROMETHEUS_OPERATOR = "github.com/prometheus-operator/prometheus-operator@v0.96.0"
KEDA = "github.com/kedacore/keda/v2@v2.21.2"
LOCATION = "{{.Group}}-{{.ResourceAPIVersion}}-{{.ResourceKind}}.json"
KEPT = ("type", "required", "enum", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern")
EITHER: Schema = {"type": ["string", "integer"]}


def strict(schema: Schema) -> Schema:
    """The same with nothing allowed that is not named. What is not required may be null, as the API server takes it."""
    if "$ref" in schema:
        return {"$ref": schema["$ref"]}
    if schema.get("format") == "int-or-string" or schema.get("x-kubernetes-int-or-string"):
        return EITHER
    out: Schema = {k: schema[k] for k in KEPT if k in schema}
    if "items" in schema:
        out["items"] = strict(schema["items"])
    if "properties" in schema:
        required = schema.get("required", [])
        out["properties"] = {n: strict(s) if n in required else {"anyOf": [strict(s), {"type": "null"}]} for n, s in schema["properties"].items()}
        out["additionalProperties"] = False
    elif isinstance(schema.get("additionalProperties"), dict):
        out["additionalProperties"] = strict(schema["additionalProperties"])
    return out


def module(*command: str, folder: pathlib.Path) -> pathlib.Path:
    done = subprocess.run([str(chart.ROOT / "k8s" / "cluster" / "go"), "mod", "download", "-json", *command], cwd=folder, capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit("Error: go mod download %s\n%s%s" % (" ".join(command), done.stdout, done.stderr))
    return pathlib.Path(json.loads(done.stdout)["Dir"])


def pinned() -> pathlib.Path:
    """The go.mod that says which Kubernetes the tests run."""
    return next(path for path in sorted((chart.ROOT / "k8s" / "cluster").glob("*/go.mod")) if "k8s.io/kubernetes v" in path.read_text())


def of_kubernetes() -> Iterator[tuple[str, Schema]]:
    folder = module("k8s.io/kubernetes", folder=pinned().parent)
    definitions = json.loads((folder / "api" / "openapi-spec" / "swagger.json").read_text())["definitions"]
    strictly = {name: strict(schema) for name, schema in definitions.items()}
    strictly["io.k8s.apimachinery.pkg.api.resource.Quantity"] = {"type": ["string", "number"]}
    for name, schema in definitions.items():
        for kind in schema.get("x-kubernetes-group-version-kind", []):
            if "properties" in schema and not kind["kind"].endswith(("List", "Options", "Event")):
                used: dict[str, Schema] = {}
                follow(strictly[name], strictly, used)
                yield file_name(kind["group"], kind["version"], kind["kind"]), {**strictly[name], "definitions": used}


def follow(schema: Any, everything: dict[str, Schema], used: dict[str, Schema]) -> None:
    """Adds to `used` all that the schema refers to."""
    if isinstance(schema, list):
        for part in schema:
            follow(part, everything, used)
    elif isinstance(schema, dict):
        target = schema.get("$ref")
        if isinstance(target, str):
            name = target.removeprefix("#/definitions/")
            if name not in used:
                used[name] = everything[name]
                follow(used[name], everything, used)
        else:
            for part in schema.values():
                follow(part, everything, used)


def of_definition(path: pathlib.Path) -> Iterator[tuple[str, Schema]]:
    spec = yaml.safe_load(path.read_text())["spec"]
    for version in spec["versions"]:
        schema = strict(version["schema"]["openAPIV3Schema"])
        schema["properties"]["metadata"] = {"type": "object"}
        yield file_name(spec["group"], version["name"], spec["names"]["kind"]), schema


def file_name(group: str, version: str, kind: str) -> str:
    """As LOCATION has it; of the core group kubeconform takes the version for its name."""
    return "%s-%s-%s.json" % (group or version, version, kind.lower())


def write(folder: pathlib.Path) -> None:
    """All schemas, once for each version of their sources; our own always."""
    stamp, wanted = folder / "stamp", PROMETHEUS_OPERATOR + pinned().read_text() + pathlib.Path(__file__).read_text()
    folder.mkdir(parents=True, exist_ok=True)
    sources = [of_definition(path) for path in sorted((chart.CHART / "crds").iterdir())]
    if not stamp.exists() or stamp.read_text() != wanted:
        examples = module(PROMETHEUS_OPERATOR, folder=pathlib.Path("/")) / "example" / "prometheus-operator-crd"
        sources += [of_kubernetes(), *(of_definition(examples / ("monitoring.coreos.com_%s.yaml" % kind)) for kind in ("prometheusrules", "servicemonitors"))]
        sources.append(of_definition(module(KEDA, folder=pathlib.Path("/")) / "config" / "crd" / "bases" / "keda.sh_scaledobjects.yaml"))
    for source in sources:
        for name, schema in source:
            (folder / name).write_text(json.dumps(schema))
    stamp.write_text(wanted)
