"""rustqueue-nsqd beside nsqd with the same command lines and files: exit statuses, options, listeners, signals, the log and
statsd.

Each case is a function of one side that returns what it saw, and both sides must have seen the same.
"""
import contextlib, http.client, json, os, re, signal, socket, ssl, subprocess

import pytest

from tests.compat import build, statsd
from tests.compat.certificates import certificates
from tests.support.client import MAGIC, Nsq
from tests.support.ports import free_port, reachable
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import get

ANY = "127.0.0.1:0"


class Started(Program):
    """It runs until it has ended or has logged its listeners."""

    def __init__(self, side, words, listeners=("TCP", "HTTP")):
        super().__init__(side.directory, "server", [side.program, "-tcp-address", ANY, "-http-address", ANY, "-https-address", ANY, *words])
        until("%s listens or ends" % words, lambda: self.process.poll() is not None or set(listeners) <= set(self.addresses()))

    def addresses(self):
        return dict(re.findall(r"INFO: (\w+): listening on (.*)\n", self.output()))

    def port(self, protocol):
        assert protocol in self.addresses(), "no %s listener: %s" % (protocol, self.output()[-400:])
        return int(self.addresses()[protocol].rpartition(":")[2])

    def ask(self, method, path, body=None, connection=None):
        with contextlib.closing(connection or http.client.HTTPConnection("127.0.0.1", self.port("HTTP"), timeout=60)) as c:
            c.request(method, path, body)
            answer = c.getresponse()
            return answer.status, answer.read().decode()


class Side:
    def __init__(self, program, directory, certificate, tools):
        self.program, self.directory, self.certificate, self.tools = program, directory, certificate, tools
        self.tls = ["-tls-cert", certificate("node-1.pem"), "-tls-key", certificate("node-1.key")]
        os.makedirs(directory)

    def start(self, *words, **more):
        return Started(self, list(words), **more)

    def usage(self):
        return subprocess.run([self.program, "-h"], capture_output=True, text=True, check=True).stderr


LINES = """
-h | --help | -version | -version=false | -nothing | ---snappy | -=x | -snappy=yes | -snappy false -nothing | -- -nothing | -worker-id 5 -nothing
-worker-id=5 | -verbose | -log-level=all | -log-level=DEBUG -log-prefix= | -msg-timeout=60 | -max-msg-size=1M | -max-rdy-count | -node-id=1024
-node-id=-1 | -max-deflate-level=0 | -max-deflate-level=10 | -data-path=missing | -config=missing | -tls-required | -tls-required=maybe
-tls-client-auth-policy=require | -tls-cert=missing -tls-key=missing | -tls-key=missing | -tls-min-version=tls2 | -tls-min-version=ssl3.0
-tls-min-version= | -tcp-address=127.0.0.1:65536 | -e2e-processing-latency-percentile=0 | -e2e-processing-latency-percentile=1.5
-e2e-processing-latency-percentile=x | -e2e-processing-latency-percentile=0.5,1.0 -e2e-processing-latency-percentile .99
--max-msg-size=0xa00000 --max-body-size 1_000 -max-rdy-count=010 -max-rdy-count=011 -deflate=F -mem-queue-size=0 -max-bytes-per-file=1000
-msg-timeout=3h0m0s -max-req-timeout=1.5m -max-heartbeat-interval=5s -output-buffer-timeout=0 -max-output-buffer-size=100 -sync-every=1
-broadcast-address=queue.example -broadcast-tcp-port=1 -broadcast-http-port=2 -max-channel-consumers=3 -statsd-prefix=a.%s -tcp-address=localhost:0
"""
FILES = (
    'log-level = "debug"\nhttp-address = "x"\nunknown = 1.5\n[table]\nmax_rdy_count = 1',
    'max_rdy_count = "12"\r\nmsg_timeout = 1500\r\nmax_msg_timeout = "2500ms"\r\nmax_req_timeout = "2h"\r\n',
    'snappy = 1\ndeflate = "false"\nstatsd_exclude_ephemeral = 0\ntls_required = 0\ntls_min_version = ""\nlog_level = "DEBUG"',
    "e2e_processing_latency_percentiles = [0.5, 1.0, 0.99]", 'e2e_processing_latency_percentiles = "0.5, 0.9"', "tls_required = false",
    "tls_required = 1", "tls_required = true", "id = 2000", "max_rdy_count = 1.5", 'msg_timeout = "soon"', 'log_level = "all"', "max_rdy_count =",
    'max_rdy_count = "0x10"', "[#", 'msg_timeout = "2500"',
)
FILE_KEYS = {"node-id": "id", "lookupd-tcp-address": "nsqlookupd_tcp_addresses", "auth-http-address": "auth_http_addresses",
             "e2e-processing-latency-percentile": "e2e_processing_latency_percentiles"}
# The Broker keeps its first ID, starts at TLS 1.2, and reports the ports that it gives out. The others are no options of /config.
NOT_COMPARED = {"node-id", "tls-min-version", "broadcast-tcp-port", "broadcast-http-port", "config", "version", "print-config", "verbose", "worker-id"}


def flag_names(side):
    return sorted(set(re.findall(r"^  -([a-z0-9-]+)", side.usage(), re.M)) - {"print-config", "topology-region", "topology-zone"})


def outcome(side, names, *words):
    """The exit status, or every option of the running server."""
    with side.start(*words) as server:
        if server.process.poll() is not None:
            return server.process.returncode
        keys = [FILE_KEYS.get(name, name.replace("-", "_")) for name in names if name not in NOT_COMPARED]
        return {key: re.sub(r"^null$", "[]", server.ask("GET", "/config/" + key)[1]).replace("_%d." % server.port("HTTP"), "_PORT.")
                for key in keys}


def command_lines(side):
    names = flag_names(side)
    return {line.strip(): outcome(side, names, *line.split()) for line in re.split(r"[|\n]", LINES.strip())}


def files(side):
    seen, names = {}, flag_names(side)
    for text in FILES:
        with open(os.path.join(side.directory, "nsqd.cfg"), "w", newline="") as file:
            file.write(text)
        seen[text] = outcome(side, names, "-config", "nsqd.cfg", "-max-deflate-level=3")
    return seen


def https(side):
    def secure(server, own=False):
        context = ssl.create_default_context(cafile=side.certificate("ca.pem"))
        if own:
            context.load_cert_chain(side.certificate("node-1.pem"), side.certificate("node-1.key"))
        try:
            return server.ask("POST", "/pub?topic=t", "x", http.client.HTTPSConnection("127.0.0.1", server.port("HTTPS"), context=context, timeout=60))
        except OSError:
            return "refused"
    seen = {}
    for line in ("", "-tls-required", "-tls-required=tcp-https", "-tls-client-auth-policy=other", "-tls-client-auth-policy=require",
                 "-tls-client-auth-policy=require-verify -tls-required=tcp-https"):
        with side.start(*side.tls, "-tls-root-ca-file", side.certificate("ca.pem"), *line.split(), listeners=("TCP", "HTTP", "HTTPS")) as server:
            status, body = server.ask("GET", "/ping")
            with Nsq(server.port("TCP")) as plain:
                plain.body("PUB t", b"x")
                seen[line] = status, body.replace(str(server.port("HTTPS")), "PORT"), secure(server), secure(server, True), plain.frame()
    with side.start(*side.tls, "-http-address=", listeners=("TCP", "HTTPS")) as server:
        seen["without HTTP"] = secure(server), sorted(server.addresses())
    return seen


def unix_sockets(side):
    def connected(name):
        s = socket.socket(socket.AF_UNIX)
        s.settimeout(60)
        s.connect(os.path.join(side.directory, name))
        return s
    with side.start("-tcp-address=tcp.sock", "-http-address=http.sock") as server, connected("tcp.sock") as producer:
        producer.sendall(MAGIC + b"PUB local\n\0\0\0\1x")
        seen = {"listeners": server.addresses(), "answer": producer.recv(10, socket.MSG_WAITALL)}
        documents = []
        for path in ("/info", "/stats?format=json&topic=local"):
            web = http.client.HTTPConnection("localhost")
            web.sock = connected("http.sock")
            documents.append(json.loads(server.ask("GET", path, None, web)[1]))
        seen["info"] = [documents[0][key] for key in ("tcp_port", "http_port", "hostname", "broadcast_address")]
        seen["producer"] = documents[1]["producers"][0]["remote_address"]
        os.mkdir(os.path.join(side.directory, "second"))
        second = Program(side.directory, "second", [side.program, "-data-path=second", "-tcp-address=tcp.sock", "-http-address="])
        seen["in use"] = second.wait(), os.path.exists(os.path.join(side.directory, "tcp.sock"))
        seen["stop"] = server.terminate(), [name for name in os.listdir(side.directory) if name.endswith(".sock")]
    with open(os.path.join(side.directory, "file"), "w"), side.start("-tcp-address=file") as server:
        return dict(seen, file=(server.process.poll(), os.path.isfile(os.path.join(side.directory, "file"))))


def signals_and_log(side):
    seen = {}
    for last in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        with side.start() as server, Nsq(server.port("TCP")) as consumer:
            server.process.send_signal(signal.SIGUSR1)
            server.process.send_signal(signal.SIGUSR2)
            consumer.pub(last.name, b"x")
            consumer.subscribe(last.name, "c", 1)
            assert consumer.message(), "no message"
            server.process.send_signal(last)
            seen[last.name] = server.wait()
            lines = server.output().splitlines()
            seen["odd lines"] = [l for l in lines if not re.match(r"\[nsqd\] \d{4}/\d\d/\d\d \d\d:\d\d:\d\d\.\d{6} (INFO|WARNING|ERROR): ", l)]
    version = subprocess.run([side.program, "--version"], capture_output=True, text=True)
    failure = subprocess.run([side.program, "-node-id=-1"], capture_output=True, text=True, cwd=side.directory)
    return dict(seen, version=version.stdout[:11], failure=(failure.stdout, " FATAL: " in failure.stderr))


def nsqadmin_draws_latency(side):
    with side.start("-broadcast-address=127.0.0.1", "-e2e-processing-latency-percentile=0.5,0.99") as server:
        port = free_port()
        admin = Program(side.directory, "nsqadmin", [side.tools["nsqadmin"], "-nsqd-http-address", server.addresses()["HTTP"],
                                                     "-http-address", "127.0.0.1:%d" % port, "-http-client-request-timeout", "60s"])
        try:
            with Nsq(server.port("TCP")) as c:
                c.pub("drawn", b"x")
                c.subscribe("drawn", "c", 1)
                c.send(b"FIN %s\n" % c.frame()[1][10:26])
                c.pub("drawn-too", b"x")      # Its answer shows that the FIN was read.
            until("nsqadmin serves", lambda: reachable(port))
            pages = [get("127.0.0.1:%d" % port, "/api/topics/" + path)["e2e_processing_latency"] for path in ("drawn", "drawn/c")]
            return [(page["count"], [(p["quantile"], 0 < p["average"] < 60e9) for p in page["percentiles"]]) for page in pages]
        finally:
            admin.kill()


def differences(theirs, ours, path=""):
    if isinstance(theirs, dict) and isinstance(ours, dict):
        return [d for key in sorted({*theirs, *ours}) for d in differences(theirs.get(key), ours.get(key), "%s %r" % (path, key))]
    return [] if theirs == ours else ["%s: nsqd %.200r, ours %.200r" % (path, theirs, ours)]


@pytest.fixture(scope="module")
def certificate(shared):
    return certificates(shared.folder / "certificates")


@pytest.fixture
def side(workspace, certificate):
    return Side(workspace.programs / "rustqueue-nsqd", workspace.folder / "ours", certificate, build.nsq_programs())


SLOW = (command_lines, files, https, nsqadmin_draws_latency, statsd.same_traffic, statsd.without_ephemeral)


@pytest.mark.parametrize("case", [flag_names, unix_sockets, signals_and_log,
                                  *(pytest.param(case, marks=pytest.mark.gate) for case in SLOW)])
def test_same_as_nsqd(workspace, side, case):
    theirs = Side(side.tools["nsqd"], workspace.folder / "theirs", side.certificate, side.tools)
    wrong = differences(case(theirs), case(side))
    assert not wrong, "\n".join(wrong)


def test_printed_file_runs_rustqueued(side):
    """Of our side alone. It also restarts on the socket file that a kill has left, which nsqd refuses."""
    words = ["-tcp-address=left.sock", "-max-msg-size=10485760", "-msg-timeout=3h", "-e2e-processing-latency-percentile=0.99"]
    for _ in range(2):
        with side.start(*words) as server:
            assert server.ask("POST", "/pub?topic=kept", "x" * 6_000_000) == (200, "OK"), "a message above -max-body-size"
    port = free_port()
    with open(os.path.join(side.directory, "printed.toml"), "w") as file:
        subprocess.run([side.program, *words, "-http-address=127.0.0.1:%d" % port, "--print-config"], stdout=file, cwd=side.directory, check=True)
    program = os.path.realpath(side.program)
    broker = Program(side.directory, "rustqueued", [program, "--config", "printed.toml"])
    try:
        until("rustqueued serves", lambda: " serving " in broker.output() or broker.process.poll() is not None)
        topic, = get("127.0.0.1:%d" % port, "/stats?format=json&topic=kept")["topics"]
        assert topic["depth"] == 2, "rustqueued has %s" % topic
    finally:
        broker.kill()
    hint = subprocess.run([program, "--data-path=x"], capture_output=True, text=True)
    assert hint.returncode == 2 and "storage.data_path" in hint.stderr, hint.stderr
