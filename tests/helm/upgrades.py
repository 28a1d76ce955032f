"""Upgrades that would turn a protection off or lose values. A small server stands in for the API server, and holds the live
RustQueue and the labels of Helm's first revision.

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

SHOP, MONITORING = ({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": name}}} for name in ("shop", "monitoring"))
TOPICS = {"topics": [{"name": "orders"}, {"name": "mail"}, {"name": "logs.*"}]}
FIVE = {"minBrokers": 5, "maxBrokers": 5}
LOSES_SHOP = 'removes [{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"shop"}}}] from queue.networkPolicy.'


def image(tag: str) -> chart.Object:
    return {"image": "registry.example:5000/rustqueue" + tag}


def peers(**lists: list[chart.Object]) -> chart.Object:
    return {"networkPolicy": lists}


# Likewise, with the words of the refusal.
SURPRISES: list[tuple[chart.Object, chart.Object, str]] = [
    (TOPICS, {}, "turns off queue.topics"),
    (TOPICS, {"topics": ["orders", "new"]}, "removes mail, logs.* from queue.topics"),
    (TOPICS, {"topics": ["orders"], "confirmTurnOff": GENERATION + 1}, ""),
    (TOPICS, {"topics": ["new", "mail", {"name": "logs.*", "maxBacklogBytes": "1GiB"}, "orders"]}, ""),
    (peers(extraFrom=[SHOP, MONITORING]), peers(extraFrom=[MONITORING]), LOSES_SHOP + "extraFrom"),
    (peers(extraFrom=[SHOP]), {}, LOSES_SHOP + "extraFrom"),
    (peers(allowedFrom=[SHOP]), peers(allowedFrom=[MONITORING]), LOSES_SHOP + "allowedFrom"),
    (peers(extraFrom=[SHOP]), peers(extraFrom=[MONITORING, SHOP]), ""),
    (peers(extraFrom=[SHOP]), peers(allowedFrom=[SHOP]), ""),
    (peers(extraFrom=[SHOP]), {"networkPolicy": {"enabled": False}}, ""),
    (image(":0.18.0"), image(":0.17.12"), "lowers queue.image from 0.18.0 to 0.17.12"),
    (image(":v0.18.0-arm64@sha256:" + 64 * "a"), image(":0.9.0"), "lowers queue.image from 0.18.0 to 0.9.0"),
    (image(":0.9.0"), image(":0.18.0"), ""),
    (image(":0.18.0"), image(":0.18.0-fix"), ""),
    (image(":0.18.0"), image("@sha256:" + 64 * "a"), ""),
    (image(":2027.01.09"), image(":2027.01.10"), ""),
    (FIVE, {}, "lowers the minimum of 5 Brokers to 1, because it has no queue.replicas"),
    (FIVE, {"replicas": 1}, ""),
    (FIVE, {"minBrokers": 3}, ""),
]


def resources(version: str, name: str, kind: str, namespaced: bool) -> chart.Object:
    return {"kind": "APIResourceList", "groupVersion": version, "resources": [{"name": name, "kind": kind, "namespaced": namespaced, "verbs": ["get"]}]}


@contextlib.contextmanager
def api_server(queue: chart.Object, revision: chart.Object) -> Iterator[str]:
    """The path of a kubeconfig."""
    pages = {"/version": {"major": "1", "minor": "31", "gitVersion": "v1.31.0"},
             "/apis/%s/namespaces/%s/rustqueues/rustqueue" % (GROUP, chart.NAMESPACE): queue,
             "/api/v1/namespaces/%s/secrets/sh.helm.release.v1.%s.v1" % (chart.NAMESPACE, chart.RELEASE): revision,
             "/api/v1": resources("v1", "secrets", "Secret", True),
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
    metadata: chart.Object = {"name": "rustqueue", "namespace": chart.NAMESPACE, "generation": GENERATION}
    live = {"apiVersion": GROUP, "kind": "RustQueue", "metadata": metadata}
    labels = {"status": "deployed"}
    with api_server(live, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "revision", "labels": labels}}) as config:
        def upgrade(spec: chart.Object, values: chart.Object) -> str:
            live["spec"] = {"image": "registry.example/rustqueue:1", **spec}
            return chart.render({"queue": {**IMAGE, **values}}, "--kubeconfig", config, "--is-upgrade", "--dry-run=server", "--api-versions", GROUP + "/RustQueue")

        def fault_of(spec: chart.Object, values: chart.Object, words: str) -> str | None:
            try:
                upgrade(spec, values)
            except chart.Refused as refused:
                named = "this upgrade %s. " % words in str(refused) and "--set queue.confirmTurnOff=%d" % (GENERATION + 1) in str(refused)
                return None if named else str(refused)
            return "it was rendered" if words else None

        def apply(spec: chart.Object, values: chart.Object) -> chart.Object:
            queue = chart.objects(upgrade(spec, values))["RustQueue/rustqueue"]
            metadata["annotations"] = queue["metadata"].get("annotations", {})
            applied: chart.Object = queue["spec"]
            return applied

        for spec, values, words in [(spec, values, lost and "turns off " + lost) for spec, values, lost in CASES] + SURPRISES:
            yield "an upgrade from %s with %s" % (spec, values), fault_of(spec, values, words)

        before, patient = {"replicas": 3}, {"rollout": {"timeoutSeconds": 3600}}
        after = {"replicas": 5, "image": "registry.example/rustqueue:next", "brokerConfig": {"queue.max_defer_ms": "7d"}}
        taken_back = "takes back the last change of spec.brokerConfig.queue.max_defer_ms, spec.image, spec.maxBrokers, spec.minBrokers"
        changed = apply(apply({}, before), after)
        yield "a successful upgrade can be taken back", fault_of(changed, before, "")
        labels["status"] = "failed"
        yield "a failed one is not taken back unasked", fault_of(changed, {**before, **patient}, taken_back + ". Revision 1 failed after it had changed the queue, and Helm reuses only the values of a successful revision")
        yield "a failed one is taken back on request", fault_of(changed, {**before, "confirmTurnOff": GENERATION + 1}, "")
        yield "a failed one can be corrected", fault_of(changed, {**after, "replicas": 4, **patient}, "")
        changed = apply(changed, {**after, **patient})
        yield "a second failure keeps what the first one has changed", fault_of(changed, {**before, **patient}, taken_back)
        metadata["labels"] = {"helm.toolkit.fluxcd.io/name": "rustqueue"}
        yield "Flux may take it back", fault_of(changed, before, "")
        yield "Flux must confirm a protection", fault_of(TOPICS, {}, "turns off queue.topics")
        metadata.update(labels={}, annotations={})
        for name, given, wanted in (("of this upgrade reaches the operator", 8, "8"), ("of the spec at which the operator waits does too", 7, "7"),
                                    ("of an earlier one is left out", 6, None)):
            found = annotation_of(upgrade({}, {"confirmTurnOff": given}))
            yield "a confirmation " + name, None if found == wanted else str(found)
    found = annotation_of(chart.render({"queue": {"confirmTurnOff": 12345678}}))
    yield "a confirmation reaches the operator without a lookup, as under Argo CD", None if found == "12345678" else str(found)
