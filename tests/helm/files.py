"""The files of the chart against what they are copies or accounts of."""
import json, re
from typing import Any, Iterator

import yaml

from tests.helm import chart, values_schema
from tests.helm.difference import difference, faults

LINKS = chart.ROOT / "k8s" / "crds"
METRIC = re.compile(r"rustqueue_[a-z0-9_]+")


def paths(value: Any, at: str = "") -> Iterator[str]:
    """Every key of the values, a map without keys being one itself."""
    if isinstance(value, dict) and value:
        for key in value:
            yield from paths(value[key], "%s.%s" % (at, key))
    else:
        yield at[1:]


def without_comment(text: str) -> Iterator[str]:
    """Keys with a value whose line has no comment above it."""
    lines = text.splitlines()
    for above, line in zip(["", *lines], lines):
        if re.match(r" *\w+: \S", line) and not above.lstrip().startswith("#"):
            yield line.strip()


def schema_paths(schema: chart.Object, at: str = "") -> Iterator[str]:
    for name, part in schema["properties"].items():
        if "properties" in part:
            yield from schema_paths(part, "%s.%s" % (at, name))
        else:
            yield ("%s.%s" % (at, name))[1:]


def rights(manifests: list[chart.Object], kind: str) -> list[str]:
    """One line for each thing that may be done."""
    rules = [rule for o in manifests if o["kind"] == kind for rule in o["rules"]]
    return sorted({"%s %s/%s" % (verb, group, resource) for rule in rules for group in rule["apiGroups"] for resource in rule["resources"] for verb in rule["verbs"]})


def completed(value: Any, schema: chart.Object) -> Any:
    """With the defaults that the API server adds."""
    if not isinstance(value, dict) or "properties" not in schema:
        return value
    defaults = {name: field["default"] for name, field in schema["properties"].items() if "default" in field}
    return {name: completed(item, schema["properties"][name]) for name, item in (defaults | value).items()}


def served() -> set[str]:
    """Names of the metrics that the programs write."""
    sources = (path.read_text() for path in (chart.ROOT / "core").rglob("*.cc"))
    return {name for source in sources for name in re.findall(r'"(rustqueue_[a-z0-9_]+)"', source)}


def unknown_metrics(text: str) -> list[str]:
    known = served()
    return sorted({name for name in METRIC.findall(text) if name not in known and re.sub(r"_(bucket|sum|count)$", "", name) not in known})


def flux() -> Iterator[tuple[str, str | None]]:
    release = chart.objects((chart.ROOT / "k8s" / "flux.yaml").read_text())["HelmRelease/rustqueue"]["spec"]
    source = release["chart"]["spec"]
    files = [word for name in source["valuesFiles"] for word in ("-f", str(chart.ROOT / name))]
    spec = chart.objects(chart.render(release["values"], *files, "--set", "queue.image=" + release["values"]["queue"]["image"]))["RustQueue/rustqueue"]["spec"]
    yield "Flux installs this chart with the default feature level", None if chart.ROOT / source["chart"] == chart.CHART and "storageFeatureLevel" not in spec else str(source)
    yield "Flux waits for longer than a rollout may take", None if 60 * int(release["timeout"].removesuffix("m")) > spec["rollout"]["timeoutSeconds"] else release["timeout"]


def cases() -> Iterator[tuple[str, str | None]]:
    found = {path.name: path.read_bytes() for path in (chart.CHART / "crds").iterdir()}
    linked = {path.resolve() for path in LINKS.iterdir()}
    yield "k8s/crds links to the definitions", ", ".join(map(str, linked ^ {chart.CHART / "crds" / name for name in found})) or None
    yield "they keep no unknown fields", "; ".join(n for n, c in found.items() if b"x-kubernetes-preserve-unknown-fields" in c) or None
    yield "values.schema.json is that of the definitions", None if (chart.CHART / "values.schema.json").read_text() == values_schema.written() else "run scripts/helm-lint --fix"

    about = yaml.safe_load((chart.CHART / "Chart.yaml").read_text())
    version = (chart.ROOT / "version.txt").read_text().strip()
    yield "the chart has the version of the programs", None if about["version"] == about["appVersion"] == version else "%s, %s" % (about["version"], about["appVersion"])

    text = (chart.CHART / "values.yaml").read_text()
    given = set(paths(yaml.safe_load(text)))
    # Not the members of a Pod template, nor what Helm adds.
    wanted = {path for path in schema_paths(values_schema.whole()) if not path.startswith("queue.podTemplate.") and path not in ("global", "enabled")}
    missing = sorted(path for path in wanted if not any(path == g or path.startswith(g + ".") or g.startswith(path + ".") for g in given))
    yield "values.yaml has every value", ", ".join(missing) or None

    yield "each has a comment", ", ".join(without_comment(text)) or None

    ours, other = list(chart.objects(chart.render({"console": {"enabled": False}})).values()), [o for o in yaml.safe_load_all((chart.ROOT / "k8s" / "operator.yaml").read_text()) if o]
    for kind in ("Role", "ClusterRole"):
        differ = set(rights(ours, kind)) ^ set(rights(other, kind))
        yield "the operator's %s is that of k8s/operator.yaml" % kind, ", ".join(sorted(differ)) or None

    plain = yaml.safe_load((chart.ROOT / "k8s" / "rustqueue.yaml").read_text())
    new = chart.objects(chart.render({"queue": {"image": plain["spec"]["image"]}}))
    specs = [completed(each["spec"], chart.definition("rustqueues")["spec"]) for each in (plain, new["RustQueue/rustqueue"])]
    yield "k8s/rustqueue.yaml is what the chart installs", faults({}, difference(*specs))

    yield from flux()

    dashboard = (chart.CHART / "dashboards" / "rustqueue.json").read_text()
    panels = json.loads(dashboard)["panels"]
    yield "the dashboard has panels, each with a number of its own", None if len({p["id"] for p in panels}) == len(panels) > 0 else "it has not"
    yield "every metric of the dashboard exists", ", ".join(unknown_metrics(dashboard)) or None
    rules = chart.render({"monitoring": {"prometheusRule": {"enabled": True}}}, "--show-only", "templates/monitoring.yaml")
    yield "every metric of the alerts exists", ", ".join(unknown_metrics(rules)) or None
    yield "a name that is not there is noticed", None if unknown_metrics("rustqueue_nonsense_total") else "it was not"
