"""Applications that use HTTPS, on the recipe of docs/operations/security.md and on Nodes that enforce NetworkPolicies.

Two Nodes have a Broker. The applications run on the third, so all their jobs cross the network.
"""
import collections, contextlib, json, re, secrets, subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.docs import sandbox
from tests.k8s import capture, lost
from tests.k8s.base import SMALL
from tests.k8s.images import NEWER
from tests.k8s.kube import at, need, until
from tests.k8s.machine import Machine
from tests.k8s.multi import BROKERS, ELIGIBLE, node_of, url
from tests.k8s.pods import pod
from tests.k8s.policies import CONTROL_PLANE
from tests.k8s.rows import row
from tests.k8s.users import read

HTTPS, PLAIN = "https://rustqueue-proxy:4152", "http://rustqueue-proxy:4151"
NAMES = "?topic=orders&channel=billing"
APPLICATIONS_NODE = "n3"
TLS_DATA = b"\x17\x03\x03"  # how an encrypted record begins


def addresses(test: Any, component: str) -> dict[str, str]:
    """The IP address of the component's Pod on each Node."""
    pods = test.kube.list("pods", "app.kubernetes.io/component=" + component)
    return {each["spec"]["nodeName"]: each["status"]["podIP"] for each in pods}


def through(address: str) -> list[str]:
    """The arguments with which curl dials that proxy, whatever the Service would choose."""
    return ["--connect-to", f"::[{address}]:" if ":" in address else f"::{address}:"]


def use_every_route(test: Any, proxy: str, body: str, more: list[str]) -> None:
    def post(user: str, target: str, data: str | None = None, status: int = 200) -> Any:
        found, response = test.clients.ask(proxy + target, "POST", read(test, user + ".token").strip(), data, ["--cacert", "ca.pem", *more])
        need(found == status, f"{target}: {found} {response}")
        return response
    post("billing", f"/v1/receive{NAMES}&wait=500", status=204)  # While it waits, the proxy watches every Broker with its token.
    post("shop", "/pub?topic=orders", body)
    job = post("billing", f"/v1/receive{NAMES}&max=1&wait=10000")["messages"][0]
    need(job["body"] == body, str(job))
    for route in ("extend", "finish"):
        post("billing", f"/v1/{route}{NAMES}&receipt={job['receipt']}")
    reminder = post("shop", "/pub?topic=orders&defer=600000&ids=true", body)["first_id"]
    need((outcome := post("billing", f"/topic/cancel{NAMES}&id={reminder}"))["results"][0]["result"] == "cancelled", str(outcome))


def overheard(test: Any, proxy: str) -> tuple[set[str], list[capture.Segment]]:
    """Which secrets cross the network while applications use the Service, and then the proxy of another Node."""
    words = {"body": secrets.token_hex(12), **{user: read(test, user + ".token").strip() for user in ("shop", "billing")}}
    with capture.between_nodes(test) as segments:
        for more in ([], through(addresses(test, "proxy")["n1"])):
            use_every_route(test, proxy, words["body"], more)
    traffic = b"".join(segment.data for segment in segments)
    return {name for name, word in words.items() if word.encode() in traffic}, segments


def printed(test: Any, word: str) -> list[list[str]]:
    return [line.split()[1:] for line in test.kube.run("logs", "worker").splitlines() if line.startswith(word + " ")]


def unfinished(test: Any) -> set[str]:
    done = {name for name, in printed(test, "done")}
    return {name for name, _ in printed(test, "start")} - done


@contextlib.contextmanager
def load(test: Any, job_seconds: int) -> Iterator[None]:
    """Within the block, a producer without retries and a worker use HTTPS. No publish may fail, and each job must run once."""
    script = Path(__file__).with_name("patient_worker.sh").read_text().replace("$", "$$")  # Kubernetes expands $(...).
    worker = pod("worker", ["sh", "-c", script, "worker", HTTPS, NAMES, "20", "12"], APPLICATIONS_NODE, "billing")
    worker["spec"]["containers"][0]["env"] = [{"name": "CURL_HOME", "value": "/secret"}]
    test.kube.apply(worker)
    test.clients.write("jobs.sh", f"""n=0; until [ -e stop ]; do n=$((n + 1))
        echo $n $(curl -sS --cacert ca.pem -H 'Authorization: Bearer {read(test, "shop.token").strip()}' -d "$n {job_seconds}" \
          '{HTTPS}/pub?topic=orders' 2>&1); sleep 0.7; done >sent; touch stopped""")
    test.clients.shell("rm -f stop stopped; sh jobs.sh >/dev/null 2>&1 &")
    try:
        until("jobs are done", lambda: printed(test, "done"), 90, 1)
        yield
        lines = test.clients.shell("touch stop; until [ -e stopped ]; do sleep 0.2; done; cat sent").splitlines()
        need(not (failed := [line for line in lines if not re.fullmatch(r"\d+ OK", line)]), f"publishes failed: {failed[:5]}")
        sent = {line.split()[0] for line in lines}
        until("every job is done", lambda: sent <= {name for name, in printed(test, "done")}, 120, 2)
        until("no Broker has a job left", lambda: not any(channel(test, broker)[count] for broker in BROKERS[:2]
                                                          for count in ("depth", "in_flight_count")), 15, 1)
        starts = printed(test, "start")
        need(len(starts) == len(sent), f"jobs started twice: {collections.Counter(name for name, _ in starts).most_common(5)}")
        need({attempts for _, attempts in starts} == {"1"} and not printed(test, "lost"), "a job lost an attempt or its lease")
        test.note(f"{len(sent)} jobs")
    finally:
        test.clients.run("touch", "stop")
        (test.folder / "worker.log").write_text(test.kube.run("logs", "worker", check=False))
        test.kube.run("delete", "pod", "worker")


def channel(test: Any, broker: str) -> Any:
    return test.clients.ask(url(broker, "/stats?format=json&topic=orders"))[1]["topics"][0]["channels"][0]


def shows_key(test: Any, name: str, address: str, more: list[str]) -> bool:
    """Whether the server has the key of the recipe's file NAME.pem."""
    pem = lost.clone(test) / "credentials" / (name + ".pem")
    test.clients.write("pin", subprocess.run(["openssl", "x509", "-pubkey", "-noout", "-in", pem], capture_output=True, text=True).stdout)
    return bool(test.clients.ask(address + "/ping", more=["--cacert", "ca.pem", "--pinnedpubkey", "pin", *more])[0] == 200)


@row("H1", "the recipe gives the proxy's Service an HTTPS port", machine=True)
def install(test: Any) -> None:
    for node in test.nodes[:2]:
        test.label(node, ELIGIBLE + "=true")
    test.clients.start(APPLICATIONS_NODE)
    test.queue.helm("install", {"queue": {**SMALL, "image": NEWER}, "console": {"enabled": False},
                                "operator": {"replicas": 1, "image": {"tag": "newer"}}})
    test.queue.settled(2)
    notes = lost.paste(test, "".join(sandbox.blocks(lost.SECURITY)[:3]))
    need("https://rustqueue-proxy.prod.svc:4152" in notes and "these stay in clear text" in notes, notes)
    test.rolled_out()
    test.clients.write("ca.pem", read(test, "ca.pem"))
    settings = f'cacert = "/secret/ca.pem"\nheader = "Authorization: Bearer {read(test, "billing.token").strip()}"\n'
    test.kube.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "billing"},
                     "stringData": {"ca.pem": read(test, "ca.pem"), ".curlrc": settings}})
    for broker in BROKERS[:2]:
        for target in ("/topic/create?topic=orders", "/channel/create" + NAMES):
            need((response := test.clients.ask(url(broker, target), "POST", test.queue.token("admin-token")))[0] == 200, str(response))
    for host in ("rustqueue-proxy", "rustqueue-proxy.prod.svc"):
        until(f"{host} responds", lambda host=host: shows_key(test, "proxy", f"https://{host}:4152", []), 60, 1)


@row("H2", "no body and no token of an application crosses the network, but over port 4151 they all do", machine=True)
def captured(test: Any) -> None:
    found, segments = overheard(test, HTTPS)
    need(not found, f"in clear text: {sorted(found)}")
    encrypted = {(segment.destination, segment.port) for segment in segments if segment.data.startswith(TLS_DATA)}
    hops = {(addresses(test, "proxy")["n1"], 4152), *((address, 4151) for address in addresses(test, "broker").values())}
    need(hops <= encrypted, f"the capture has nothing encrypted for {sorted(hops - encrypted)}")
    test.note(f"{len(segments)} segments")
    found = overheard(test, PLAIN)[0]
    need(found == {"body", "shop", "billing"}, f"the control finds only {sorted(found)}")


@row("H3", "a new certificate for the proxy and one for the Brokers fail no publish and lose no job", machine=True)
def rotation(test: Any) -> None:
    renewal = re.sub(r"(?m)^certificate ca .*\n", "", sandbox.block("docs/operations/security.md", "certificate()"))
    secret_lines = re.findall(r"(?m)^kubectl create secret \w+ \S+-tls .*", sandbox.block("docs/operations/security.md", "usersSecretName"))
    of_brokers, of_proxy = (line + " --dry-run=client -o yaml | kubectl replace -f -\n" for line in secret_lines)
    with load(test, 2):
        before = test.queue.uids(), addresses(test, "proxy")
        # A change of a Pod makes its kubelet refresh the Secret without its delay of a minute.
        lost.paste(test, renewal + of_proxy + "kubectl annotate pods -n prod -l app.kubernetes.io/component=proxy renewed=1", "credentials")
        until("every proxy has it", lambda: all(shows_key(test, "proxy", HTTPS, through(each)) for each in before[1].values()), 150, 2)
        need((test.queue.uids(), addresses(test, "proxy")) == before, "a Pod was replaced")
        lost.paste(test, of_brokers + "rustqueuectl rollout status -n prod", "credentials")
        for broker in BROKERS[:2]:
            need(shows_key(test, "broker", f"https://{broker}.rustqueue-brokers.prod.svc:4151", []), broker + " has another key")


@row("H4", "a Node drain repeats no job, and the stopping Broker takes the finishes", machine=True)
def drain(test: Any) -> None:
    node = node_of(test, BROKERS[0])
    with load(test, 6):
        until("its Broker has running jobs", lambda: channel(test, BROKERS[0])["in_flight_count"] > 1, 60)
        try:
            test.kube.run("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=180s")
            running = unfinished(test)
            until("the running jobs are finished without that Broker", lambda: not running & unfinished(test), 40, 1)
        finally:
            test.kube.run("uncordon", node)
        test.queue.settled(2)


@row("H5", "the recipe for applications outside the cluster opens the HTTPS port to their network, and no other port", machine=True)
def outside(test: Any) -> None:
    def status(address: str, *more: str) -> str:
        """The control plane's host is no Pod, so it stands for the other network."""
        curl = ["curl", "-s", "--noproxy", "*", "--max-time", "3", "-o", "/dev/null", "-w", "%{http_code}", *more, address]
        return subprocess.run(Machine.in_control_plane(*curl), capture_output=True, text=True).stdout
    proxy, trust = addresses(test, "proxy")["n1"], ["--cacert", str(lost.clone(test) / "credentials" / "ca.pem")]
    need(status(HTTPS + "/ping", *trust, *through(proxy)) == "000", "the port is open without the recipe")
    manifests = sandbox.listing("docs/operations/external-access.md", "yaml", "externalTrafficPolicy")
    test.kube.run("apply", "-f", "-", stdin=manifests.replace("203.0.113.0/24", CONTROL_PLANE["ipBlock"]["cidr"]))
    port = at(test.kube.get("service", "rustqueue-https"), "spec", "ports", 0, "nodePort")
    token = ["-H", "Authorization: Bearer " + read(test, "shop.token").strip()]
    for node in test.kube.list("nodes"):
        route = [*trust, "--connect-to", f"::{node['status']['addresses'][0]['address']}:{port}"]
        until("the node port is open", lambda route=route: status(HTTPS + "/ping", *route) == "200", 60, 1)
        found = [status(HTTPS + "/pub?topic=orders", "-d", "m", *route, *more) for more in (token, [])] + [status(HTTPS + "/stats", *route)]
        need(found == ["200", "401", "404"], json.dumps(found))
    need(status(PLAIN + "/ping", *through(proxy)) == "000", "the plain port is open too")
