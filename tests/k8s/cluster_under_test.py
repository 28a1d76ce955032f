"""A RustQueue cluster that the chart installed."""
import base64, json, os, subprocess, time

from tests.k8s.kube import Failed, at, need, ready, until

QUEUE = "rustqueue"
HELM = os.environ.get("HELM", "helm")
HELM_4 = HELM == "helm4"


class Queue:
    def __init__(self, kube, chart, folder, program):
        self.kube, self.chart, self.folder, self.program = kube, chart, folder, program
        self.values = {}

    # ---- the chart

    def helm(self, command, values=None, *more):
        """install or upgrade; what was set before stays set."""
        merge(self.values, values or {})
        return self.run_helm(command, QUEUE, self.chart, "-f", self.values_file(), *more)

    def refusal(self, command, values, *more):
        """What Helm says when it fails, as it has to."""
        try:
            self.helm(command, values, *more)
        except Failed as failure:
            return str(failure).partition("Error: ")[2] or str(failure)
        raise Failed("helm %s %s succeeded" % (command, values))

    def confirmation(self):
        """The flags that confirm what the next upgrade removes or takes back."""
        return "--set", "queue.confirmTurnOff=%d" % (self.object()["metadata"]["generation"] + 1)

    def values_file(self):
        file = os.path.join(self.folder, "values-%s.json" % self.kube.namespace)
        with open(file, "w") as out:
            json.dump(self.values, out)
        return file

    def roll_back(self, values, *more):
        """helm rollback; values are what the revision before had."""
        merge(self.values, values)
        self.run_helm("rollback", QUEUE, *more)

    def run_helm(self, *arguments):
        context = ["--kube-context", self.kube.context] if self.kube.context else []
        done = subprocess.run([HELM, *context, "-n", self.kube.namespace, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL)
        need(done.returncode == 0, "helm %s: %s" % (" ".join(arguments), done.stderr.strip()[-900:]))
        return done.stdout

    def ctl(self, *arguments):
        """What rustqueuectl prints."""
        context = ["--context", self.kube.context] if self.kube.context else []
        done = subprocess.run([self.program, *context, "-n", self.kube.namespace, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL)
        need(done.returncode == 0, "rustqueuectl %s: %s" % (" ".join(arguments), (done.stderr or done.stdout).strip()[-600:]))
        return done.stdout

    # ---- the object

    def object(self):
        return self.kube.get("rustqueue", QUEUE)

    def status(self):
        return at(self.object(), "status", default={})

    def set(self, **spec):
        self.kube.patch("rustqueue", QUEUE, {"spec": spec})

    def wait(self, phase, seconds=300, **status):
        """Until the operator has seen the latest object and is in this phase; status has further members to compare."""
        def there():
            queue = self.object()
            now = at(queue, "status", default={})
            need(now.get("observedGeneration") == at(queue, "metadata", "generation"), "generation %s is not seen yet" % at(queue, "metadata", "generation"))
            need(now.get("phase") == phase, "phase %s: %s" % (now.get("phase"), now.get("message")))
            for name, value in status.items():
                need(now.get(name) == value, "%s is %s, not %s" % (name, now.get(name), value))
            return now
        return until("phase %s" % phase, there, seconds, 1)

    def settled(self, brokers, seconds=300):
        return self.wait("Ready", seconds, readyBrokers=brokers, desiredBrokers=brokers)

    def steady(self, brokers):
        """Settled, and still the same Pods a while later: those of a node that was away may be deleted once it is back."""
        def same():
            self.settled(brokers)
            before = self.uids()
            time.sleep(8)
            return self.uids() == before and self.settled(brokers)
        until("the same Brokers for 8 s", same)

    def condition(self, kind):
        return next((c for c in self.status().get("conditions", []) if c["type"] == kind), {})

    # ---- its Brokers

    def brokers(self):
        return sorted(self.kube.list("pods", "app.kubernetes.io/instance=%s,app.kubernetes.io/component=broker" % QUEUE), key=lambda pod: pod["metadata"]["name"])

    def uids(self):
        return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in self.brokers()}

    def images_in_use(self):
        return {at(pod, "spec", "containers", 0, "image") for pod in self.brokers()}

    def broker_ready(self, name):
        return ready(self.kube.get("pod", name) or {"metadata": {"deletionTimestamp": "gone"}})

    def revisions(self):
        return {at(pod, "metadata", "annotations", "rustqueue.io/revision") for pod in self.brokers()}

    def token(self, name):
        secret = self.kube.get("secret", at(self.values, "queue", "registrySecretName") or QUEUE + "-auth")
        return base64.b64decode(secret["data"][name]).decode()


def merge(into, values):
    for name, value in values.items():
        if isinstance(value, dict) and isinstance(into.get(name), dict):
            merge(into[name], value)
        else:
            into[name] = value

