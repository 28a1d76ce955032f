"""A Console that finds its Brokers through Kubernetes. Its objects are served here: a queue in a rollout, with one Pod that answers and one that is not there yet."""
import contextlib, json, os

from tests.support.web import Site
from tests.ui.world import Console

LABELS = {"app.kubernetes.io/instance": "shop", "app.kubernetes.io/component": "broker"}
ROLLOUT = {"id": "rollout-7", "kind": "Rollout", "phase": "Progressing", "target": "shop-1", "revision": "shop-6c9f", "message": "waits for shop-1 to be ready",
           "startedAt": "2026-03-02T09:00:00Z", "updatedAt": "2026-03-02T09:01:00Z", "currentBroker": "shop-1"}
SPEC = {"image": "rustqueue:0.17.0", "replicas": 2, "storageSize": "100Gi", "storageClassName": "fast", "tolerations": [{"key": "queue", "operator": "Exists"}],
        "resources": {"requests": {"cpu": "500m", "memory": "1Gi"}}}


def pod(name, status):
    return {"metadata": {"name": name, "namespace": "sales", "uid": "uid-" + name, "labels": LABELS},
            "spec": {"nodeName": "node-1", "containers": [{"name": "broker", "image": SPEC["image"]}]}, "status": status}


def claim(name):
    return {"metadata": {"name": "data-" + name, "namespace": "sales", "labels": LABELS},
            "spec": {"storageClassName": "fast", "resources": {"requests": {"storage": "100Gi"}}}, "status": {"phase": "Bound", "capacity": {"storage": "100Gi"}}}


def event(minute, reason, message, about):
    return {"metadata": {"name": "event-%d" % minute, "namespace": "sales"}, "type": "Normal", "reason": reason, "message": message, "count": minute,
            "lastTimestamp": "2026-03-02T09:%02d:00Z" % minute, "involvedObject": {"name": about}}


QUEUE = {"apiVersion": "rustqueue.io/v1alpha1", "kind": "RustQueue", "metadata": {"name": "shop", "namespace": "sales", "uid": "uid-queue", "generation": 4}, "spec": SPEC,
         "status": {"phase": "Progressing", "message": "rolls out", "desiredBrokers": 2, "readyBrokers": 1, "observedGeneration": 4, "activeStorageFeatureLevel": 1,
                    "currentOperation": ROLLOUT, "operationHistory": [{**ROLLOUT, "id": "rollout-6", "phase": "Completed", "completedAt": "2026-03-01T10:00:00Z"}],
                    "conditions": [{"type": "Available", "status": "True", "reason": "BrokersReady", "message": "one Broker serves", "lastTransitionTime": "2026-03-02T08:00:00Z"},
                                   {"type": "Progressing", "status": "True", "reason": "Rollout", "message": "shop-1 is new", "lastTransitionTime": "2026-03-02T09:00:00Z"}]}}
RUNNING = {"phase": "Running", "podIP": "127.0.0.1", "startTime": "2026-03-02T08:00:00Z", "conditions": [{"type": "Ready", "status": "True"}],
           "containerStatuses": [{"name": "broker", "restartCount": 2, "image": SPEC["image"], "imageID": "sha256:1", "ready": True, "state": {}}]}
LISTS = {"pods": [pod("shop-0", RUNNING), pod("shop-1", {"phase": "Pending"})], "persistentvolumeclaims": [claim("shop-0"), claim("shop-1")],
         "events": [event(1, "RolloutStarted", "rolls shop-1 out", "shop"), event(2, "Scheduled", "shop-1 runs on node-1", "shop-1")]}


def answer(_method, path, _query, _body):
    kind = path.split("/namespaces/sales/")[-1]
    found = QUEUE if kind == "rustqueues/shop" else {"kind": "List", "apiVersion": "v1", "metadata": {"resourceVersion": "1"}, "items": LISTS[kind]} if kind in LISTS else None
    return (404, b"{}", "application/json") if found is None else (200, json.dumps(found).encode(), "application/json")


@contextlib.contextmanager
def console(world):
    site = Site(answer)
    site.server.handle_error = lambda *_: None      # a Console that ends takes no more answers
    config = os.path.join(world.workspace.folder, "kubeconfig")
    with open(config, "w") as f:
        json.dump({"apiVersion": "v1", "kind": "Config", "current-context": "test", "users": [{"name": "u", "user": {}}],
                   "clusters": [{"name": "c", "cluster": {"server": "http://" + site.address}}],
                   "contexts": [{"name": "test", "context": {"cluster": "c", "user": "u", "namespace": "sales"}}]}, f)
    try:
        own = Console(world, "--kubeconfig", config, "--namespace", "sales", "--name", "shop", "--broker-http-port", str(world.brokers[0].http))
        try:
            yield own.url
        finally:
            own.terminate()
    finally:
        site.close()
