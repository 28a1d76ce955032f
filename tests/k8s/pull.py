"""Workers that pull over HTTP, on the manual's installation with small volumes."""
import collections, contextlib, json, os, re, time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.k8s import lost
from tests.k8s.kube import at, need, ready, until
from tests.k8s.multi import BROKERS, node_of
from tests.k8s.pods import pod
from tests.k8s.rows import row

NODES, DISK_MEGABYTES = "worker-1 worker-2 worker-3 worker-4", 1024
LEFT_BYTES = 64 << 20  # below the reserve of such a volume
PROXY = "http://rustqueue-proxy:4151"
NAMES = "?topic=orders&channel=billing"
WORKERS_NODE, DRAINED_NODE, SPARE_NODE = "worker-3", "worker-1", "worker-4"
LEASE_SECONDS, LONG_JOB_SECONDS = 20, 180


def post(test: Any, target: str, body: str | None = None) -> tuple[int, Any]:
    status, answer = test.clients.ask(PROXY + target, "POST", body=body)
    return status, answer


def receive_and_finish(test: Any) -> str:
    said = str(test.clients.run("curl", "-sSi", "-X", "POST", f"{PROXY}/v1/receive{NAMES}&wait=20000"))
    receipt = re.findall(r"X-RustQueue-Receipt: (\S+)", said)
    need(receipt and post(test, f"/v1/finish{NAMES}&receipt={receipt[0]}") == (200, "OK"), said)
    return said.split()[-1]


def publish_reminder(test: Any) -> str:
    """Returns its ID."""
    # A cancel needs the Channel on the reminder's Broker, which may be new to the Topic.
    test.queue.ctl("topic", "create", "orders", "--proxied")
    test.queue.ctl("channel", "create", "orders", "billing", "--proxied")
    status, answer = post(test, "/pub?topic=orders&defer=600000&ids=true", "later")
    need(status == 200, str(answer))
    return str(answer["first_id"])


def cancel(test: Any, reminder: str) -> None:
    status, answer = post(test, f"/topic/cancel{NAMES}&id={reminder}")
    need(status == 200 and answer["results"][0]["result"] == "cancelled", f"{status} {answer}")


@contextlib.contextmanager
def full_disks(test: Any) -> Iterator[dict[str, tuple[str, str]]]:
    """Yields the Node and the path of the file that fills each Broker's volume."""
    fillers = {}
    for broker in BROKERS:
        volume = test.kube.get("pv", at(test.kube.get("pvc", "data-" + broker), "spec", "volumeName"))
        fillers[broker] = node_of(test, broker), volume["spec"]["local"]["path"] + "/filler"
    try:
        for node, path in fillers.values():
            # The journal has taken its share already, so the size follows from what is free.
            free = int(test.machine.node("enter", node, "df", "--output=avail", "-B1", os.path.dirname(path)).split()[-1])
            test.machine.node("enter", node, "fallocate", "-l", free - LEFT_BYTES, path)
        until("no Broker takes publishes", lambda: test.queue.status()["readyBrokers"] == 0, 90, 1)
        yield fillers
    finally:
        for node, path in fillers.values():
            test.machine.node("enter", node, "rm", "-f", path)


@contextlib.contextmanager
def short_jobs(test: Any, topic: str, body: str) -> Iterator[set[str]]:
    """Keeps publishing `body`, a word of the shell in which $n is the job's number. Afterwards the set has the acknowledged numbers."""
    test.clients.write("jobs.sh", f"""n=0; until [ -e stop ]; do n=$((n + 1))
        [ "$(curl -sd {body} '{PROXY}/pub?topic={topic}')" != OK ] || echo $n; sleep 0.6; done >sent; touch stopped""")
    test.clients.shell("rm -f stop stopped; sh jobs.sh >/dev/null 2>&1 &")
    sent: set[str] = set()
    try:
        yield sent
    finally:
        sent.update(test.clients.shell("touch stop; until [ -e stopped ]; do sleep 0.2; done; cat sent").split())


@contextlib.contextmanager
def jobs_that_run_once(test: Any, topic: str) -> Iterator[None]:
    """Within the block, jobs of 2 s keep coming, and each Broker has two long jobs, which outlast the block."""
    def printed(word: str) -> list[list[str]]:
        return [line.split()[1:] for line in test.kube.run("logs", topic).splitlines() if line.startswith(word + " ")]

    def depth(broker: str) -> int:
        return int(json.loads(test.kube.http(f"pods/{broker}:4151", f"/v1/stats?topic={topic}"))["topics"][0]["channels"][0]["depth"])
    test.queue.ctl("topic", "create", topic, "--proxied")
    test.queue.ctl("channel", "create", topic, "work", "--proxied")
    script = Path(__file__).with_name("patient_worker.sh").read_text()
    arguments = [PROXY, f"?topic={topic}&channel=work", str(LEASE_SECONDS), "16"]
    test.kube.apply(pod(topic, ["sh", "-c", script.replace("$", "$$"), "worker", *arguments], WORKERS_NODE))  # Kubernetes expands $(...).
    long_jobs = {f"long-{broker}-{number}": broker for broker in BROKERS for number in (1, 2)}
    try:
        for name, broker in long_jobs.items():
            test.kube.http(f"pods/{broker}:4151", "/pub?topic=" + topic, "POST", f"{name} {LONG_JOB_SECONDS}")
        until("the long jobs run", lambda: len(printed("start")) == len(long_jobs), 120, 1)
        with short_jobs(test, topic, '"$n 2"') as sent:
            until("short jobs run too", lambda: printed("done"), 60, 1)
            yield
        test.kube.run("exec", topic, "--", "touch", "released")
        until("every job is done", lambda: {*sent, *long_jobs} <= {name for name, in printed("done")}, LONG_JOB_SECONDS + 120, 2)
        until("no Broker has a job left", lambda: not any(map(depth, BROKERS)), 30, 1)
        starts = collections.Counter(name for name, _ in printed("start"))
        need(set(starts.values()) == {1}, f"jobs started twice: {starts.most_common(5)}")
        need(not (late := [start for start in printed("start") if start[1] != "1"]), f"jobs lost an attempt: {late}")
        need(not printed("lost"), f"leases ended: {printed('lost')}")
        test.note(f"{len(starts)} jobs")
    finally:
        (test.folder / f"{topic}.log").write_text(test.kube.run("logs", topic, check=False))
        test.kube.run("delete", "pod", topic)


@row("W1", "after the manual's installation, curl publishes, receives and finishes", machine=True)
def install(test: Any) -> None:
    lost.install_as_printed(test, "--set queue.storageSize=1Gi")
    until("the proxy takes a publish", lambda: test.clients.shell(f"curl -sd hello '{PROXY}/pub?topic=orders' || true") == "OK", 60, 1)
    need(receive_and_finish(test) == "hello", "another message came")


@row("W2", "a cancel needs no token there", machine=True)
def open_cancel(test: Any) -> None:
    cancel(test, publish_reminder(test))


@row("W3", "a rollout and a scale-down repeat no job of the example worker", machine=True)
def undisturbed(test: Any) -> None:
    test.kube.apply(pod("worker", ["go-worker", "orders", "billing", PROXY]))
    with short_jobs(test, "orders", """'{"text": "'$n'", "seconds": 4}'""") as sent:
        test.queue.ctl("rollout", "restart", "--wait=5m")
        for brokers in (2, 3):
            test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reuse-values", "--set", f"queue.replicas={brokers}")
            test.queue.settled(brokers)

    def done() -> collections.Counter[str]:
        return collections.Counter(re.findall(r"^done: (\d+)$", test.kube.run("logs", "worker"), re.M))
    until("every job is done", lambda: sent <= set(done()), 120, 2)
    test.note(f"{len(sent)} jobs")
    need(len(sent) > 50 and set(done().values()) == {1}, json.dumps(done().most_common(5)))
    test.kube.run("delete", "pod", "worker")


@row("W4", "while every disk is full, the proxy's Service takes workers and cancels", machine=True)
def full_cluster(test: Any) -> None:
    reminder = publish_reminder(test)
    need((answer := post(test, "/pub?topic=orders", "waiting"))[0] == 200, str(answer))
    with full_disks(test):
        proxies = test.kube.list("pods", "app.kubernetes.io/component=proxy")
        until("the proxies know", lambda: not any(test.kube.metric(f"pods/{each['metadata']['name']}:4151",
                                                                   "rustqueue_proxy_publish_backends") for each in proxies), 60, 1)
        test.clients.run("sleep", "10")  # Three probes have run by then.
        need(all(map(ready, test.kube.list("pods", "app.kubernetes.io/component=proxy"))), "a proxy is not ready")
        cancel(test, reminder)
        need(receive_and_finish(test) == "waiting", "another message came")
    test.queue.settled(3)


@row("W5", "a rollout that cannot wait for jobs of three minutes starts none twice, and costs no attempt", machine=True)
def rollout(test: Any) -> None:
    test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reuse-values", "--set", "queue.rollout.quiesceTimeoutSeconds=10")
    test.queue.settled(3)
    before = test.queue.uids()
    with jobs_that_run_once(test, "rollout"):
        test.queue.ctl("rollout", "restart", "--wait=4m")
        need(not set(before.values()) & set(test.queue.uids().values()), "a Broker was not replaced")
    events = test.kube.run("get", "events", "--field-selector=reason=InFlightInterrupted")
    need("HTTP jobs keep their leases" in events, events)


@row("W6", "nor does a Node drain that keeps a Broker down for longer than a lease", machine=True)
def drain(test: Any) -> None:
    test.queue.settled(3)
    with jobs_that_run_once(test, "drain"):
        try:
            test.kube.run("drain", DRAINED_NODE, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=180s")
            time.sleep(3 * LEASE_SECONDS)  # That also outlasts the grace period, which the stop has added to each lease.
            need(test.queue.status()["readyBrokers"] == 2, "the Node had no Broker")
        finally:
            test.kube.run("uncordon", DRAINED_NODE)
        test.queue.settled(3)


@row("W7", "the loss of a Node that runs only a proxy fails no request on another Node", machine=True)
def lost_proxy(test: Any) -> None:
    test.rolled_out()
    test.queue.ctl("topic", "create", "near", "--proxied")
    test.queue.ctl("channel", "create", "near", "work", "--proxied")
    # The lost Node may have run the cluster's DNS.
    proxy = f"http://{test.kube.get('service', 'rustqueue-proxy')['spec']['clusterIP']}:4151"
    # Each request has its own connection, so a Service that chose among all four proxies would soon pick the lost one.
    script = f"""post() {{ curl -sS --connect-timeout 3 --max-time 15 -d "$2" "{proxy}$1" 2>&1; echo; }}
        for n in $(seq 15); do
          post '/pub?topic=near' job
          receipt=$(post '/v1/receive?topic=near&channel=work&max=1' | sed -n 's/.*"receipt": *"\\([^"]*\\)".*/\\1/p')
          post "/v1/finish?topic=near&channel=work&receipt=$receipt"
        done"""
    test.machine.node("cut", SPARE_NODE)
    try:
        responses = test.clients.shell(script).splitlines()
    finally:
        test.machine.node("join", SPARE_NODE)
    need(responses == ["OK"] * 30, str(collections.Counter(responses)))
