"""A Pod without credentials tries every port that a program of the cluster under test listens on, with every route and NSQ command.

The routes are read from the programs' sources and the ports from the running processes, so a new one is tried without a change here.
"""
import base64, functools, re, struct

from tests.k8s.kube import at, need, ready
from tests.support import ROOT

# The folders in core/ of each program. The proxy forwards to Brokers, so every port is tried with the routes of all.
SOURCES = ("broker", "proxy", "discovery", "console", "operator")
METHODS = ("GET", "POST", "PUT", "DELETE")
TOPIC, CHANNEL, FEED = "private", "readers", "feed"
BODY = "a-private-body"
QUERY = "?topic=%s&channel=%s&format=json" % (TOPIC, CHANNEL)

# What a GET may answer without a token. Any other success is a finding. The operator ignores the method and takes no query.
BROKER = r"/ping|/info|/stats|/v1/stats|/v1/health|/metrics|/lookup|/topics|/channels|/nodes|/config/\w+"
PUBLIC = {"broker": BROKER, "proxy": BROKER, "operator": r"/healthz|/readyz|/metrics",
          "discovery": r"/ping|/info|/lookup|/topics|/channels|/nodes|/metrics|/v1/(health|publishers|publishers/head|brokers|owners)",
          "console": r"(?!/api/v1/management/).*"}      # It serves its page under every other path.
LISTENERS = """for p in $(pgrep ^rustqueue); do
  echo $(tr '\\0' '\\n' </proc/$p/environ | sed -n s/^HOSTNAME=//p) $(awk '$4 == "0A" {sub(/.*:/, "", $2); print $2}' /proc/$p/net/tcp*)
done"""


def source(*folders, files="*.cc"):
    return "".join(path.read_text() for folder in folders for path in sorted((ROOT / "core" / folder).rglob(files)))


@functools.cache
def paths():
    """Every text in the sources that looks like a route. A prefix is completed with each word that it can take."""
    found = set(re.findall(r'"(/[a-z][\w/-]*)["?]', source(*SOURCES)))
    found -= {path for path in found if path.startswith(("/run/", "/etc/", "/dev/", "/usr/"))}
    words = {"/config/": re.findall(r'(?:option == |\{)"([a-z_]+)"', source("broker", files="http_admin.cc") + source("broker", files="http_options.cc")) + ["log_level"],
             "/api/v1/management/": re.findall(r'\{"([\w/-]+)", ManageRoute::', source("console"))}
    found.add("/api/v1/management/")
    out = {path + word for path in found if path.endswith("/") for word in words.get(path, ("create", "delete", "empty", "pause", FEED))}
    out |= {path for path in found if not path.endswith("/")}
    for known in ("/pub", "/v1/peek", "/v1/manage/topics/delete", "/config/auth_http_addresses", "/v1/owners", "/api/v1/management/apply", "/readyz"):
        need(known in out, "the sources were not understood: %s is not among the routes" % known)
    return sorted(out)


@functools.cache
def commands():
    """Each NSQ command as it would do harm. One that the Broker knows and this table lacks is sent with a Topic and a Channel."""
    def sized(body):
        return struct.pack(">I", len(body)) + body
    topic, message = TOPIC.encode(), b"0" * 16
    known = {"PUB": b"PUB %s\n" % topic + sized(b"x"), "DPUB": b"DPUB %s 1\n" % topic + sized(b"x"),
             "MPUB": b"MPUB %s\n" % topic + sized(struct.pack(">I", 1) + sized(b"x")), "SUB": b"SUB %s %s\nRDY 10\n" % (topic, CHANNEL.encode()),
             "FIN": b"FIN %s\n" % message, "REQ": b"REQ %s 0\n" % message, "TOUCH": b"TOUCH %s\n" % message, "RDY": b"RDY 10\n", "AUTH": b"AUTH\n" + sized(b"guess")}
    names = set(re.findall(r'name == "([A-Z]+)"', source("broker", files="session*.cc"))) - {"IDENTIFY"}
    need(names >= set(known), "the sources were not understood: the commands are %s" % sorted(names))
    return {name: b"  V2" + known.get(name, ("%s %s %s\n" % (name, TOPIC, CHANNEL)).encode()) for name in sorted(names)}


class Stranger:
    """It uses the Pod `clients`, which has the CA's certificate and a self-signed one of its own. `secrets` must not appear in an answer."""

    def __init__(self, test, secrets):
        self.test, self.shell, self.tried, self.closed = test, test.clients.shell, 0, []
        self.secrets = [*secrets, BODY, base64.b64encode(BODY.encode()).decode()[:16], BODY.encode().hex()]

    def ports(self):
        """(component, address) of each listener that this Pod can connect to."""
        listeners = {}
        for node in self.test.nodes:
            for line in filter(str.strip, self.test.machine.node("enter", node, "sh", "-c", LISTENERS).splitlines()):
                listeners[line.split()[0]] = {int(port, 16) for port in line.split()[1:]}
        found = {}
        for pod in filter(ready, self.test.kube.list("pods", "app.kubernetes.io/instance=rustqueue")):
            need(listeners.get(pod["metadata"]["name"]), "%s listens on no port" % pod["metadata"]["name"])
            for port in listeners[pod["metadata"]["name"]]:
                found["%s:%d" % (pod["status"]["podIP"], port)] = at(pod, "metadata", "labels", "app.kubernetes.io/component")
        need(set(found.values()) == set(SOURCES), "only these programs run: %s" % sorted(set(found.values())))
        states = dict(map(str.split, self.test.clients.run("kodo-standin", "reach", *found).splitlines()))
        self.closed = sorted(found[address] for address, state in states.items() if state != "open")
        return sorted((found[address], address) for address, state in states.items() if state == "open")

    def leaks(self, what, answer):
        return {"%s shows %s" % (what, secret) for secret in self.secrets if secret in answer}

    def over_http(self, component, address):
        unlock = '{\\"confirmation\\":\\"%s/rustqueue\\"}' % self.test.kube.namespace
        asked = [(method, path) for method in METHODS for path in paths()]
        # Each method's requests share one connection. The body is the one that unlocks a Console.
        config = "next\n".join('request = %s\nmax-time = 20\nwrite-out = "\\n=== %%{http_code}\\n"\nheader = "Origin: http://%s"\n%s%s' % (
            method, address, 'header = "Content-Type: application/json"\ndata = "%s"\n' % unlock if method != "GET" else "",
            'url = "http://%s{%s}%s"\n' % (address, ",".join(paths()), QUERY * (component != "operator"))) for method in METHODS)
        parts = re.split(r"\n=== (\d{3})\n", self.shell("curl -s -K - <<'END' | tr -cd '\\n -~'\n%sEND\n" % config))
        need(len(parts) == 2 * len(asked) + 1, "%s gave %d answers to %d requests" % (component, len(parts) // 2, len(asked)))
        found = set()
        for (method, path), answer, status in zip(asked, parts[::2], parts[1::2]):
            need(status != "000", "%s did not answer %s %s" % (component, method, path))
            if status < "300" and not ((method == "GET" or component == "operator") and re.fullmatch(PUBLIC[component], path)):
                found.add("%s: %s %s" % (component, method, path))
            found |= self.leaks("%s: %s %s" % (component, method, path), answer)
        self.tried += len(asked)
        return found

    def over_nsq(self, component, address):
        host, port = address.rsplit(":", 1)
        script = "".join("(echo %s | base64 -d; sleep 1) | timeout 3 nc %s %s >nsq.%s &\n" % (base64.b64encode(sent).decode(), host, port, name)
                         for name, sent in commands().items())
        script += "wait; for name in %s; do echo $name $(tr -cd ' -~' <nsq.$name); done\n" % " ".join(commands())
        found = set()
        for line in self.shell(script).splitlines():
            name, _, answer = line.partition(" ")
            if "E_" not in answer and name != "NOP":
                found.add("%s: %s in clear text gets \"%s\"" % (component, name, answer))
            found |= self.leaks("%s: %s" % (component, name), answer)
        self.tried += len(commands())
        return found

    def as_a_client(self, name, flags):
        """go-nsq publishes through the proxy and to a Broker, and consumes what discovery leads it to."""
        targets = ("rustqueue-proxy", "rustqueue-0.rustqueue-brokers.%s.svc" % self.test.kube.namespace)
        script = "exec 2>&1\n" + "".join("timeout 3 go-client steady --tcp %s:4150 --topic %s %s >go.%d &\n" % (target, TOPIC, flags, number) for number, target in enumerate(targets))
        said = self.shell(script + "timeout 3 go-client lookup --lookup rustqueue-discovery:4161 --topic %s %s >go.read\nwait; head -n 3 go.0 go.1 go.read\n" % (TOPIC, flags))
        need("asking" in said and ("error: " in said or TOPIC + ".0" in said), "go-nsq did not try: " + said)
        self.tried += len(targets) + 1
        return {"%s publishes" % name for line in said.splitlines() if line.startswith(TOPIC + ".")} | self.leaks(name, said)

    def live_feed(self, address, token, secret=None):
        """What a WebSocket gets while the feed's owner publishes."""
        upgrade = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
                   "Sec-WebSocket-Protocol: rustqueue.live.v1", *["Authorization: Bearer %s" % secret] * bool(secret)]
        self.tried += 1
        return self.shell("curl -sN --max-time 2 %s http://%s/v1/ws/topics/%s >feed &\n" % (" ".join("-H '%s'" % line for line in upgrade), address, FEED) +
                          "curl -s --rate 10/s -d %s -H 'Authorization: Bearer %s' 'http://%s/pub?topic=%s&n=[1-15]' >/dev/null\n" % (BODY, token, address, FEED) +
                          "wait; tr -cd ' -~' <feed\n")

    def open_ways(self, clients):
        """Everything that worked. `clients`: a name for each set of go-client's flags."""
        found = set()
        for component, address in self.ports():
            found |= self.over_nsq(component, address) if address.endswith(":4150") else self.over_http(component, address)
        for name, flags in clients.items():
            found |= self.as_a_client(name, flags)
        return found
