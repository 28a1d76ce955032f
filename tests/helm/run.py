"""The chart under Helm, kubeconform and promtool.  run.py [--fix]

--fix writes what is generated anew: values.schema.json, the copies of the definitions, and objects.yaml. Look at what changed there before you commit it.
"""
import hashlib, json, pathlib, subprocess, sys, tempfile
from typing import Iterator

import yaml

from tests.helm import alerts, chart, files, health, notes, refusals, schemas, units, upgrades, values_schema
from tests.helm.difference import difference, faults
from tests.helm.switches import ALL_OPTIONAL, DASHBOARD, OPTIONAL, SHOP, SWITCHES
from tests.support.report import Report

OBJECTS = pathlib.Path(__file__).with_name("objects.yaml")
HEAD = "# Every object that the chart can make, without further values. run.py --fix writes it.\n"
DATA = "(dashboards/rustqueue.json)"
Case = tuple[str, str | None]


def objects(manifests: str) -> dict[str, chart.Object]:
    """As in objects.yaml, which does not repeat the dashboard. That has a uid and a title of its release."""
    out = chart.objects(manifests)
    own = {"uid": "rustqueue-" + hashlib.sha256(b"prod/try").hexdigest()[:12], "title": "RustQueue (prod/try)"}
    dashboard = {**json.loads((chart.CHART / "dashboards" / "rustqueue.json").read_text()), **own}
    if DASHBOARD in out and {name: json.loads(text) for name, text in out[DASHBOARD]["data"].items()} == {"try-rustqueue.json": dashboard}:
        out[DASHBOARD]["data"] = DATA
    return out


def fix() -> None:
    (chart.CHART / "values.schema.json").write_text(values_schema.written())
    everything = objects(chart.render(ALL_OPTIONAL))
    OBJECTS.write_text(HEAD + yaml.safe_dump_all([everything[name] for name in sorted(everything)], sort_keys=False, width=160))


def test_pod(folder: pathlib.Path) -> Iterator[Case]:
    values = {"imagePullSecrets": [{"name": "r"}], "queue": {"name": "q", "image": "r.example/rustqueue:1"},
              "test": {"secretName": "client", "args": ["--tls-ca=/secret/ca.crt"]}}
    manifest = chart.render(values, "--skip-tests=false", "--show-only", "templates/test-pod.yaml")
    (folder / "test.yaml").write_text(manifest)
    pod = chart.objects(manifest)["Pod/q-test"]["spec"]
    found = [pod["imagePullSecrets"], pod["volumes"][0]["secret"], pod["containers"][0]["image"], pod["containers"][0]["args"]]
    wanted = [[{"name": "r"}], {"secretName": "client"}, "r.example/rustqueue:1", ["--publish=q-proxy:4150", "--lookup=q-discovery:4161", "--tls-ca=/secret/ca.crt"]]
    yield "the Pod of helm test has the queue's image and addresses, and the user's credentials", None if found == wanted else str(found)


def same_node() -> Iterator[Case]:
    pulls, kodo = {"httpConsumers": True}, {"imagePullPolicy": "Never", "kodoCompatibility": {"enabled": True}}
    for version, values, wanted in (("1.34.0", pulls, True), ("v1.34.1-gke.100", pulls, True), ("1.40.0", pulls, True), ("1.33.9", pulls, None),
                                    ("1.34.0", {}, "IfPulling"), ("1.33.9", {}, None), ("1.34.0", {"httpConsumers": False}, None),
                                    ("1.34.0", {"followOwners": False}, None), ("1.34.0", kodo, None), ("1.34.0", {"proxyPreferSameNode": False}, None),
                                    ("1.34.0", {"brokerConfig": {"queue.http_consumers": False}}, None),
                                    ("1.34.0", {**pulls, "proxyPreferSameNode": False}, None), ("1.33.9", {"proxyPreferSameNode": True}, True)):
        queue = chart.objects(chart.render({"queue": values}, "--kube-version", version))["RustQueue/rustqueue"]
        found = queue["metadata"].get("annotations", {}).get("rustqueue.io/prefer-same-node", queue["spec"].get("proxyPreferSameNode"))
        yield "proxyPreferSameNode on Kubernetes %s with %s" % (version, values), None if found == wanted else str(found)


def switches(folder: pathlib.Path) -> Iterator[Case]:
    known = chart.objects(OBJECTS.read_text())
    everything = chart.render(ALL_OPTIONAL, "--include-crds")
    (folder / "all.yaml").write_text(everything)
    yield "all objects together", faults({}, difference(known, {n: o for n, o in objects(everything).items() if not n.startswith("CustomResourceDefinition/")}))
    plain = {name: known[name] for name in known if name not in OPTIONAL}
    yield "OP-99: an installation without values", faults({}, difference(plain, objects(chart.render())))
    for number, switch in enumerate(SWITCHES):
        manifests = chart.render(switch.values)
        (folder / ("%02d.yaml" % number)).write_text(manifests)
        yield switch.name, faults(switch.changes, difference({**plain, **{name: known[name] for name in switch.more}}, objects(manifests)))
    yield from test_pod(folder)
    renamed = chart.objects(chart.render({"nameOverride": "jobs", "queue": {"networkPolicy": {"allowedFrom": [SHOP]}}}))
    peers = renamed["RustQueue/rustqueue"]["spec"]["networkPolicy"]["allowedFrom"]
    wanted = [SHOP, {"podSelector": renamed["Deployment/try-jobs-operator"]["spec"]["selector"]}]
    yield "allowedFrom admits an operator with another name", None if peers == wanted else str(peers)
    yield "no default policy admits other namespaces", "one does" if "namespaceSelector" in chart.render(ALL_OPTIONAL) else None
    long = chart.objects(chart.render(ALL_OPTIONAL, release=53 * "r"))
    yield "a release with the longest name", "; ".join(name for name in long if len(name.partition("/")[2]) > (63 if name.startswith(("Service/", "Job/")) else 253)) or None


def lint() -> Iterator[Case]:
    kodo = {"queue": {"imagePullPolicy": "Never", "kodoCompatibility": {"enabled": True}}}
    for name, values in (("without values", {}), ("with everything", ALL_OPTIONAL), ("with the Kodo profile", kodo)):
        try:
            chart.helm("lint", "--strict", str(chart.CHART), "--values", "-", stdin=yaml.safe_dump(values))
            yield "helm lint " + name, None
        except chart.Refused as refused:
            yield "helm lint " + name, str(refused)


def conform(folder: pathlib.Path) -> Iterator[Case]:
    where = chart.ROOT / "build" / "helm" / "schemas"
    schemas.write(where)
    command = ["kubeconform", "-strict", "-schema-location", "%s/%s" % (where, schemas.LOCATION)]
    done = subprocess.run([*command, str(folder)], capture_output=True, text=True)
    yield "kubeconform: all that was rendered", None if done.returncode == 0 else done.stdout + done.stderr
    done = subprocess.run([*command, str(chart.ROOT / "examples" / "kubernetes")], capture_output=True, text=True)
    yield "kubeconform: the worker of examples/kubernetes", None if done.returncode == 0 else done.stdout + done.stderr
    wrong = (folder / "all.yaml").read_text().replace("maxBrokers: 500", "maxBroker: 500")
    done = subprocess.run([*command, "-"], input=wrong, capture_output=True, text=True)
    yield "kubeconform notices an unknown field", None if "maxBroker" in done.stdout else "it said nothing"


def cases() -> Iterator[Case]:
    yield from files.cases()
    yield from refusals.cases()
    yield from upgrades.cases()
    yield from units.cases()
    yield from notes.cases()
    yield from health.cases()
    yield from same_node()
    yield from lint()
    with tempfile.TemporaryDirectory() as folder:
        yield from switches(pathlib.Path(folder))
        yield from conform(pathlib.Path(folder))
    yield from alerts.cases()


def main() -> int:
    if sys.argv[1:] == ["--fix"]:
        fix()
        return 0
    report = Report()
    for name, fault in cases():
        report.check(name, [] if fault is None else [fault])
    report.end()


if __name__ == "__main__":
    sys.exit(main())
