"""The first recipe of docs/operations/security.md as it is written, and a new user."""
import time
from typing import Any

from tests.docs.sandbox import blocks
from tests.k8s import lost
from tests.k8s.base import SMALL
from tests.k8s.declared import lives
from tests.k8s.images import NEWER
from tests.k8s.kube import need, until
from tests.k8s.multi import BROKERS, ELIGIBLE, url
from tests.k8s.rows import row
from tests.k8s.secure import ctl

PUBLISH = "http://rustqueue-proxy:4151/pub?topic=orders"


def paste(test: Any, *texts: str, folder: str = ".") -> None:
    lost.paste(test, "".join(texts).replace("prod", test.kube.namespace), folder)


def read(test: Any, name: str) -> str:
    return (lost.clone(test) / "credentials" / name).read_text()


@row("V1", "the recipe secures two running Brokers", machine=True)
def recipe(test: Any) -> None:
    for node in test.nodes[:2]:
        test.label(node, ELIGIBLE + "=true")
    test.queue.helm("install", {"queue": {**SMALL, "image": NEWER}, "console": {"enabled": False},
                                "operator": {"replicas": 1, "image": {"tag": "newer"}}})
    test.queue.settled(2)
    paste(test, *blocks("docs/operations/security.md")[:3])
    test.queue.settled(2)
    test.rolled_out()
    need(test.queue.condition("UsersApplied").get("reason") == "InForce", str(test.queue.status()))


@row("V2", "only the user with the grant publishes through the proxy, over HTTP and over TLS", machine=True)
def grants(test: Any) -> None:
    statuses = [test.clients.ask(PUBLISH, "POST", token, "m")[0] for token in (None, read(test, "billing.token"), read(test, "shop.token"))]
    need(statuses == [401, 403, 200], str(statuses))
    test.clients.write("ca.pem", read(test, "ca.pem"))
    for user, wanted in (("shop", "orders."), ("billing", "error: E_UNAUTHORIZED")):
        said = test.clients.shell("timeout 5 go-client steady --tcp rustqueue-proxy:4150 --topic orders --tls-ca ca.pem --auth-secret %s 2>&1 || true"
                                  % read(test, user + ".secret"))
        need(said.startswith(wanted), "%s: %s" % (user, said[:300]))


@row("V3", "a new user restarts nothing", machine=True)
def new_user(test: Any) -> None:
    before, began = lives(test), time.monotonic()
    paste(test, blocks("docs/operations/security.md")[3], folder="credentials")
    until("both Brokers know it", lambda: all(test.clients.ask(url(broker, "/topic/create?topic=soak_new"), "POST", read(test, "soak.token"))[0] == 200
                                              for broker in BROKERS[:2]), 180, 1)
    test.note("in force after %.0f s" % (time.monotonic() - began))
    status, said = ctl(test, "users", "--proxied")
    need(status == 0 and "soak\tsecret" in said, said)
    test.queue.steady(2)
    need(lives(test) == before, "a Broker has restarted")
