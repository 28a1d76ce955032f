"""Upgrades that would turn a protection off. A small server stands in for the API server, and holds the live RustQueue.

kubernetes_test.py has what needs Helm's own records, such as reused values and a rollback.
"""
import contextlib, http.server, json, pathlib, tempfile, threading
from typing import Any, Iterator

from tests.helm import chart

GROUP = "rustqueue.io/v1alpha1"
GENERATION = 7
ANNOTATION = "rustqueue.io/confirm-turn-off"
IMAGE = {"image": "registry.example/rustqueue:2"}
TLS = {"clientTlsSecretName": "tls"}
SECURED = {**TLS, "requireCredentials": True, "usersSecretName": "users"}
VERIFIED = {**TLS, "clientTls": {"clientAuth": "require-verify"}}
LISTED = {"allowedFrom": [{"podSelector": {"matchLabels": {"app": "shop"}}}]}
ALL = "queue.requireCredentials, queue.clientTlsSecretName, queue.clientTls.required, queue.usersSecretName"

# The live spec, the values of the upgrade, and what those turn off.
CASES: list[tuple[chart.Object, chart.Object, str]] = [
    (SECURED, {}, ALL),
    (SECURED, {"confirmTurnOff": GENERATION}, ALL),
    (SECURED, {"confirmTurnOff": GENERATION + 2}, ALL),
    (SECURED, {"confirmTurnOff": GENERATION + 1}, ""),
    (SECURED, SECURED, ""),
    ({}, SECURED, ""),
    (SECURED, {**SECURED, "requireCredentials": False, "clientTls": {"required": True}}, "queue.requireCredentials"),
    (VERIFIED, TLS, "queue.clientTls.required, queue.clientTls.clientAuth"),
    (VERIFIED, {**TLS, "clientTls": {"clientAuth": "require"}}, "queue.clientTls.clientAuth"),
    ({**TLS, "clientTls": {"clientAuth": "require-verify", "required": True}}, VERIFIED, ""),
    ({"auth": {"addresses": ["auth:80"]}}, {}, "queue.auth.addresses"),
    ({"networkPolicy": LISTED}, {}, "queue.networkPolicy.allowedFrom"),
    ({"networkPolicy": LISTED}, {"networkPolicy": {**LISTED, "enabled": False}}, "queue.networkPolicy.allowedFrom"),
    ({"networkPolicy": LISTED}, {"networkPolicy": {"allowedFrom": [{"namespaceSelector": {}}]}}, ""),
]


def resources(version: str, name: str, kind: str, namespaced: bool) -> chart.Object:
    return {"kind": "APIResourceList", "groupVersion": version, "resources": [{"name": name, "kind": kind, "namespaced": namespaced, "verbs": ["get"]}]}


@contextlib.contextmanager
def api_server(queue: chart.Object) -> Iterator[str]:
    """The path of a kubeconfig."""
    pages = {"/version": {"major": "1", "minor": "31", "gitVersion": "v1.31.0"},
             "/apis/%s/namespaces/%s/rustqueues/rustqueue" % (GROUP, chart.NAMESPACE): queue,
             "/apis/" + GROUP: resources(GROUP, "rustqueues", "RustQueue", True),
             "/apis/apiextensions.k8s.io/v1": resources("apiextensions.k8s.io/v1", "customresourcedefinitions", "CustomResourceDefinition", False)}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            page = pages.get(self.path.partition("?")[0])
            self.send_response(200 if page else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(page or {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404}).encode())

        def log_message(self, *_: Any) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server, tempfile.TemporaryDirectory() as folder:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        config = pathlib.Path(folder) / "kubeconfig"
        config.write_text(json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c"}}],
                                      "clusters": [{"name": "c", "cluster": {"server": "http://127.0.0.1:%d" % server.server_port}}]}))
        try:
            yield str(config)
        finally:
            server.shutdown()


def annotation_of(manifests: str) -> str | None:
    found: str | None = chart.objects(manifests)["RustQueue/rustqueue"]["metadata"].get("annotations", {}).get(ANNOTATION)
    return found


def cases() -> Iterator[tuple[str, str | None]]:
    live = {"apiVersion": GROUP, "kind": "RustQueue", "metadata": {"name": "rustqueue", "namespace": chart.NAMESPACE, "generation": GENERATION}}
    with api_server(live) as config:
        def upgrade(spec: chart.Object, values: chart.Object) -> str:
            live["spec"] = {"image": "registry.example/rustqueue:1", **spec}
            return chart.render({"queue": {**IMAGE, **values}}, "--kubeconfig", config, "--is-upgrade", "--dry-run=server", "--api-versions", GROUP + "/RustQueue")

        for spec, values, lost in CASES:
            try:
                upgrade(spec, values)
                fault = "it was rendered" if lost else None
            except chart.Refused as refused:
                named = "turns off %s. " % lost in str(refused) and "--set queue.confirmTurnOff=%d" % (GENERATION + 1) in str(refused)
                fault = None if named else str(refused)
            yield "an upgrade from %s with %s" % (spec, values), fault
        for name, given, wanted in (("of this upgrade reaches the operator", 8, "8"), ("of the spec at which the operator waits does too", 7, "7"),
                                    ("of an earlier one is left out", 6, None)):
            found = annotation_of(upgrade({}, {"confirmTurnOff": given}))
            yield "a confirmation " + name, None if found == wanted else str(found)
    found = annotation_of(chart.render({"queue": {"confirmTurnOff": 12345678}}))
    yield "a confirmation reaches the operator without a lookup, as under Argo CD", None if found == "12345678" else str(found)
