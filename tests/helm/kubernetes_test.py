"""Upgrades of the chart on a real kube-apiserver."""
import json, os, pathlib, re, subprocess

import pytest

from tests.cluster.api_server import Api, enter_own_network
from tests.support import PREVIOUS_RELEASE, ROOT
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces("--net")
CHART = ROOT / "helm" / "rustqueue"
RELEASED_CHART = ROOT / "tests/k8s/released" / f"{PREVIOUS_RELEASE}.tgz"


@pytest.fixture(scope="module")
def network():
    enter_own_network()


@pytest.fixture
def run(network, workspace):
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    tools = pathlib.Path(os.environ.get("K8S_DIR") or cache / "k8s") / "bin"
    environment = os.environ | {"KUBECONFIG": Api(workspace).folder + "/kubeconfig"}

    def run(tool, *words, status=0):
        done = subprocess.run([tools / tool, *words], env=environment, capture_output=True, text=True, timeout=300)
        assert done.returncode == status, done.stderr
        return done.stderr if status else done.stdout
    return run


def test_a_value_that_the_CRD_would_drop_is_refused_and_arrives_with_the_new_CRD(run):
    run("kubectl", "apply", "--server-side", "-f", CHART / "crds")
    fields = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/"
    lacking = ("topics", "brokerConfig", "podTemplate/properties/proxy/properties/nodeSelector")
    run("kubectl", "patch", "crd/rustqueues.rustqueue.io", "--type=json", "-p", json.dumps([{"op": "remove", "path": fields + name} for name in lacking]))
    run("kubectl", "wait", "--for=condition=Established", "crd", "--all")
    run("helm", "install", "q", CHART, "--skip-crds")
    upgrade = ("helm", "upgrade", "q", CHART, "--set",
               "queue.topics[0].name=orders,nodeSelector.pool=a,queue.brokerConfig.queue.max_defer_ms=7d")
    said = run(*upgrade, status=1)
    for words in ("spec.topics", "spec.brokerConfig", "spec.podTemplate.proxy.nodeSelector", "requires the CRDs of this chart"):
        assert words in said
    run("kubectl", "apply", "--server-side", "--force-conflicts", "-f", CHART / "crds")

    def spec():
        return json.loads(run("kubectl", "get", "rustqueue/rustqueue", "-o", "json"))["spec"]
    until("the new CRD is served", lambda: "brokerConfig" in spec())
    run(*upgrade)
    assert spec()["topics"][0]["name"] == "orders"
    assert spec()["brokerConfig"] == {"queue.max_defer_ms": "7d"}
    run("helm", "rollback", "q")
    assert spec()["brokerConfig"] == {}
    run("kubectl", "create", "-n", "kube-public", "--dry-run=server", "-f", ROOT / "k8s/rustqueue.yaml", "-f", ROOT / "k8s/ledger.yaml")


def test_an_upgrade_from_the_previous_release_asks_for_nothing_new_with_either_CRD(run):
    def asked():
        spec = json.loads(run("kubectl", "get", "rustqueue/rustqueue", "-o", "json"))["spec"]
        pulls = spec["brokerConfig"].get("queue.http_consumers", "false")
        return spec.get("storageFeatureLevel", 1), pulls, spec["networkPolicy"]["allowedFrom"], spec["followOwners"], spec["storageClassName"]
    run("helm", "install", "q", RELEASED_CHART)
    before = asked()
    for _ in ("the old CRD", "the new CRD"):
        for reuse in ("--reuse-values", "--reset-then-reuse-values"):
            run("helm", "upgrade", "q", CHART, reuse)
            assert asked() == before
            run("helm", "rollback", "q", "1")
            assert asked() == before
        run("kubectl", "apply", "--server-side", "--force-conflicts", "-f", CHART / "crds")


def test_an_upgrade_that_forgets_the_earlier_values_is_refused(run):
    upgrade = ("helm", "upgrade", "--install", "q", CHART, "--set")
    run(*upgrade, "queue.image=registry.example/rustqueue:1")
    assert "Add --reset-then-reuse-values" in run(*upgrade, "queue.maxTopics=7", status=1)
    run(*upgrade, "queue.maxTopics=7", "--reset-then-reuse-values")
    run(*upgrade, "queue.image=rustqueue:1")
    run(*upgrade, "queue.maxTopics=8")


def test_a_confirmation_names_one_generation_and_is_void_when_Helm_carries_it_along(run):
    upgrade = ("helm", "upgrade", "--install", "q", CHART, "--set")
    secured = "queue.requireCredentials=true,queue.clientTlsSecretName=tls,queue.clientTls.clientAuth=require-verify"

    def is_confirmed():
        metadata = json.loads(run("kubectl", "get", "rustqueue/rustqueue", "-o", "json"))["metadata"]
        return metadata["annotations"].get("rustqueue.io/confirm-turn-off") == str(metadata["generation"])
    run(*upgrade, secured)
    run(*upgrade, "queue.image=rustqueue:1", "--reset-then-reuse-values")
    said = run(*upgrade, "queue.image=rustqueue:2", status=1)
    assert "this upgrade turns off queue.requireCredentials, queue.clientTlsSecretName" in said
    assert run("kubectl", "get", "rustqueue/rustqueue", "-o", "jsonpath={.spec.requireCredentials}") == "true"
    run(*upgrade, "queue.image=rustqueue:2", "--set", re.search(r"queue.confirmTurnOff=\d+", said)[0])
    assert is_confirmed()

    run(*upgrade, secured, "--reuse-values")
    assert "this upgrade turns off queue.requireCredentials." in run(*upgrade, "queue.requireCredentials=false", "--reuse-values", status=1)
    run("helm", "rollback", "q")
    assert not is_confirmed()
