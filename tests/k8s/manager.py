"""Somebody who changes Topics and Channels through the Console, with the requests that its page makes."""
import contextlib, json

from tests.k8s.cluster_under_test import QUEUE
from tests.k8s.kube import at, need, until

CONSOLE = QUEUE + "-console"
HOST = CONSOLE + ":4180"
PAGE = "http://" + HOST
COOKIES = "/tmp/console-cookies"
# What the chart's values call a proxy's header, and whom it names there.
HEADER, NAME = "X-Forwarded-User", "operations"
# For console.allowedFrom: the Pod that makes these requests.
PEERS = [{"podSelector": {"matchLabels": {"app": "clients"}}}]


class Manager:
    def __init__(self, test, name=NAME):
        self.test, self.name, self.csrf = test, name, None

    # ---- requests

    def ask(self, route="", body=None, origin=PAGE):
        """(status, answer). Without a body it only reads."""
        headers = {HEADER: self.name, "Origin": origin, "X-RustQueue-CSRF": self.csrf}
        more = ["-b", COOKIES, "-c", COOKIES, *(word for name, value in headers.items() if value for word in ("-H", "%s: %s" % (name, value)))]
        return self.test.clients.ask(PAGE + "/api/v1/management" + route, "GET" if body is None else "POST", body=None if body is None else json.dumps(body), more=more)

    def unlock(self, origin=PAGE):
        """(status, answer)"""
        status, answer = self.ask("/unlock", {"confirmation": "%s/%s" % (self.test.kube.namespace, QUEUE)}, origin)
        self.csrf = answer["csrf_token"] if status == 200 else None
        return status, answer

    def unlocked(self):
        """Itself, once the Console lets it in."""
        def lets_in():
            status, answer = self.unlock()
            need(status == 200, "%d %s" % (status, answer))
            return self
        return until("the Console is unlocked", lets_in, 120)

    # ---- changes

    def preview(self, action, topic, channel=None):
        """What apply() takes, once the Console has a fresh snapshot and the Topic is at rest."""
        wanted = {"kind": "channel" if channel else "topic", "action": action, "topic": topic, "channel": channel}

        def shown():
            status, answer = self.ask("/preview", wanted)
            need(status == 200, "%d %s" % (status, answer))
            return {**wanted, "action_token": answer["action_token"], "confirmation": answer["confirmation_required"] or ""}
        return until("a preview of %s %s" % (action, topic), shown, 60)

    def apply(self, change):
        """(status, answer)"""
        return self.ask("/apply", change)

    def change(self, action, topic, channel=None):
        """Asks until it is accepted, since any other change may come between preview and apply; returns what was accepted."""
        def accepted():
            change = self.preview(action, topic, channel)
            status, answer = self.apply(change)
            need(status == 202, "%d %s" % (status, answer))
            return change
        return until("%s %s is accepted" % (action, topic), accepted, 60)


# ---- what became of them

def record(test, topic, channel=None):
    """The object in which the Console keeps what it does with a Topic or Channel."""
    things = test.kube.list("rustqueuechannels" if channel else "rustqueuetopics", "rustqueue.io/queue=" + QUEUE)
    return next((thing for thing in things if thing["spec"]["topic"] == topic and thing["spec"].get("channel") == channel), None)


def reached(test, phase, topic, channel=None):
    """Its spec, once it is in this phase."""
    def there():
        spec = at(record(test, topic, channel), "spec", default={})
        need(spec.get("phase") == phase, "%s: %s" % (spec.get("phase"), spec.get("lastError")))
        return spec
    return until("%s is %s" % (channel or topic, phase), there)


def topics_of(test, broker):
    """Topics of a Broker and their Channels, {"topic": {"paused": ..., "channels": [...]}}."""
    status, answer = test.clients.ask("http://%s.%s-brokers:4151/v1/registry" % (broker, QUEUE), token=test.queue.token("console-token"))
    need(status == 200, "%d %s" % (status, answer))
    return {topic["name"]: topic for topic in answer["topics"]}


# ---- a Console that ends at the worst moment

@contextlib.contextmanager
def forgetful(test):
    """Within this the Console can begin to make a Topic or Channel and cannot write down how far it is, however fast it works."""
    role = json.loads(test.kube.run("get", "role", CONSOLE, "-o", "json", "--show-managed-fields"))
    rules = role["rules"]
    account = "system:serviceaccount:%s:%s" % (test.kube.namespace, CONSOLE)

    def may(verb):
        return test.kube.run("auth", "can-i", verb, "rustqueuetopics.rustqueue.io", "--as", account, check=False).strip() == "yes"
    need(may("update"), "the Console may not manage")
    test.kube.patch("role", CONSOLE, {"rules": [{**rule, "verbs": [verb for verb in rule["verbs"] if verb not in ("update", "patch")]} for rule in rules]})
    try:
        until("the Console may not write", lambda: not may("update") and may("create"), 30)
        yield
    finally:
        test.kube.patch("role", CONSOLE, {"rules": rules})
        test.kube.patch("role", CONSOLE, {"metadata": {"managedFields": role["metadata"]["managedFields"]}})     # Helm 4 must own the rules again.


def kill(test):
    """Takes away the Console's Pod; returns once another one runs in its place."""
    selector = "app.kubernetes.io/instance=%s,app.kubernetes.io/component=console" % QUEUE
    before = {pod["metadata"]["uid"] for pod in test.kube.list("pods", selector)}
    test.kube.run("delete", "pod", "-l", selector, "--force", "--grace-period=0")
    until("another Console runs", lambda: any(at(pod, "status", "phase") == "Running" and pod["metadata"]["uid"] not in before for pod in test.kube.list("pods", selector)))
