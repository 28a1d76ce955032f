"""A namespace of a Kubernetes cluster as the tests see it, through kubectl."""
import json, re, subprocess, time


class Failed(Exception):
    """What a test expected and did not see."""


def need(condition, why):
    if not condition:
        raise Failed(why)


def until(what, condition, seconds=120, pause=0.3):
    """Waits until condition() gives something true, and returns that. A condition that cannot be judged yet may raise Failed."""
    end, last = time.monotonic() + seconds, None
    while True:
        try:
            value = condition()
            if value:
                return value
        except Failed as e:
            last = str(e)
        if time.monotonic() > end:
            raise Failed("not within %d s: %s%s" % (seconds, what, " (%s)" % last if last else ""))
        time.sleep(pause)


def at(value, *path, default=None):
    for step in path:
        try:
            value = value[step]
        except (KeyError, IndexError, TypeError):
            return default
    return value


class Kube:
    def __init__(self, context=None, namespace="default"):
        self.context, self.namespace = context, namespace

    def flags(self):
        return ["--context", self.context] * bool(self.context)

    def run(self, *arguments, stdin=None, check=True, seconds=300):
        """Standard output of one kubectl command."""
        command = ["kubectl", *self.flags(), "-n", self.namespace, *arguments]
        try:
            done = subprocess.run(command, input=stdin, stdin=subprocess.DEVNULL if stdin is None else None, capture_output=True, text=True, timeout=seconds)
        except subprocess.TimeoutExpired:
            raise Failed("kubectl %s did not end within %d s" % (" ".join(arguments), seconds))
        if check and done.returncode != 0:
            raise Failed("kubectl %s: %s" % (" ".join(arguments)[:200], done.stderr.strip()[-600:]))
        return done.stdout

    def wait_for_crds(self, folder):
        """kubectl fails at once if a CRD has no conditions yet, which a busy API server takes a moment to write."""
        until("the CRDs have conditions", lambda: all(at(crd, "status", "conditions") for crd in self.list("crd")))
        self.run("wait", "--for=condition=Established", "--timeout=60s", "-f", str(folder))

    def get(self, kind, name):
        text = self.run("get", kind, name, "-o", "json", "--ignore-not-found")
        return json.loads(text) if text else None

    def list(self, kind, selector=""):
        return json.loads(self.run("get", kind, "-l", selector, "-o", "json"))["items"]

    def apply(self, *objects):
        self.run("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def patch(self, kind, name, change, *more):
        return self.run("patch", kind, name, "--type", "merge", "-p", json.dumps(change), *more)

    def http(self, target, path, method="GET", body=None, check=True):
        """Asks a program through the API server. target: "pods/" or "services/", then name:port."""
        raw = "/api/v1/namespaces/%s/%s/proxy%s" % (self.namespace, target, path)
        if method == "GET":
            return self.run("get", "--raw", raw, check=check)
        return self.run("create", "--raw", raw, "-f", "-", stdin=body or "", check=check)

    def metric(self, target, name):
        """The sum of a metric's series, or None where there is none."""
        values = re.findall(r"^%s(?:\{[^}]*\})? (\S+)$" % re.escape(name), self.http(target, "/metrics"), re.M)
        return sum(map(float, values)) if values else None


def ready(pod):
    return not at(pod, "metadata", "deletionTimestamp") and any(c["type"] == "Ready" and c["status"] == "True" for c in at(pod, "status", "conditions", default=[]))
