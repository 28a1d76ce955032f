"""rustqueuectl with the kubeconfig files that people have, against an HTTPS server and forward proxies on loopback."""
import http.server, json, os, pathlib, select, socket, socketserver, ssl, subprocess, threading

import pytest

from tests.support import ROOT

PLUGIN = """#!/usr/bin/env python3
import json, os, sys
status = {"token": "from-plugin" + sys.stdin.read()} if sys.argv[1] == "token" else \\
    {"clientCertificateData": open("own/node-1.pem").read(), "clientKeyData": open("own/node-1.key").read()}
print(json.dumps({"kind": "ExecCredential", "apiVersion": json.loads(os.environ["KUBERNETES_EXEC_INFO"])["apiVersion"], "status": status}))
"""


class Api(http.server.BaseHTTPRequestHandler):
    """Answers every request with an object that says who asked."""

    def do_GET(self):
        body = json.dumps({"path": self.path, "authorization": self.headers["Authorization"], "certificate": bool(self.connection.getpeercert())}).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class Proxy(socketserver.StreamRequestHandler):
    """Speaks CONNECT and SOCKS5, and leads every tunnel to the API server, whatever name is asked for."""
    rbufsize = 0

    def handle(self):
        if self.rfile.read(1) == b"\5":
            self.rfile.read(self.rfile.read(1)[0])
            self.wfile.write(b"\5\0")
            self.server.asked.append("socks5 " + self.rfile.read(self.rfile.read(5)[4] + 2)[:-2].decode())
            self.wfile.write(b"\5\0\0\1\0\0\0\0\0\0")
        else:
            self.server.asked.append("http " + self.rfile.readline().split()[1].decode().split(":")[0])
            while self.rfile.readline().strip():
                pass
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
        with socket.create_connection(self.server.api) as api:
            other = {api: self.connection, self.connection: api}
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


def serve(handler, tls=None):
    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler)
    server.daemon_threads, server.handle_error = True, lambda *_: None
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


class Desk:
    def __init__(self, programs, directory):
        self.program, self.directory = os.path.abspath(os.path.join(programs, "rustqueuectl")), pathlib.Path(directory)
        for name in ("own", "other"):
            subprocess.run([ROOT / "scripts" / "dev-certs", self.directory / name], check=True)
        (self.directory / "plugin").write_text(PLUGIN)
        (self.directory / "plugin").chmod(0o700)
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.directory / "own/ca.pem")
        tls.load_cert_chain(self.directory / "own/node-1.pem", self.directory / "own/node-1.key")
        tls.verify_mode = ssl.CERT_OPTIONAL
        self.api, self.proxy = serve(Api, tls), serve(Proxy)
        self.proxy.api, self.proxy.asked = self.api.server_address, []

    def status(self, cluster=None, user=None, **variables):
        """What the server saw, or the error."""
        cluster = {"server": "https://127.0.0.1:%d" % self.api.server_address[1], "certificate-authority": "own/ca.pem", **(cluster or {})}
        (self.directory / "config").write_text(json.dumps({
            "clusters": [{"name": "k", "cluster": cluster}], "users": [{"name": "u", "user": user or {"token": "t"}}],
            "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}], "current-context": "c"}))
        done = subprocess.run([self.program, "status", "--kubeconfig", "config"], cwd=self.directory, input="-and-standard-input", capture_output=True,
                              text=True, env={"PATH": os.environ["PATH"], **variables}, timeout=120)
        return json.loads(done.stdout) if done.returncode == 0 else done.stderr


@pytest.fixture(scope="module")
def desk(shared):
    return Desk(shared.programs, shared.folder)


def test_an_exec_plugin_gives_a_token_or_a_certificate(desk):
    plugin = {"apiVersion": "client.authentication.k8s.io/v1beta1", "command": "./plugin"}
    seen = desk.status(user={"exec": dict(plugin, args=["token"])})
    assert seen["authorization"] == "Bearer from-plugin" and not seen["certificate"], seen
    seen = desk.status(user={"exec": dict(plugin, args=["certificate"])})
    assert seen["authorization"] is None and seen["certificate"], seen


def test_tls_passes_through_both_kinds_of_proxy(desk):
    hidden, proxy = {"server": "https://rustqueue-1:6443"}, "127.0.0.1:%d" % desk.proxy.server_address[1]
    for seen in (desk.status(dict(hidden, **{"proxy-url": "http://" + proxy})), desk.status(dict(hidden, **{"proxy-url": "socks5://" + proxy})),
                 desk.status(hidden, HTTPS_PROXY=proxy), desk.status(https_proxy=proxy)):
        assert seen["authorization"] == "Bearer t", seen
    assert desk.proxy.asked == ["http rustqueue-1", "socks5 rustqueue-1", "http rustqueue-1"], desk.proxy.asked


def test_a_tls_failure_names_its_cause(desk):
    for cause, said in (
            ("not signed by a trusted CA", desk.status({"certificate-authority": "other/ca.pem"})),
            ("not signed by a trusted CA", desk.status({"certificate-authority": ""})),
            ("not valid for this name", desk.status({"tls-server-name": "elsewhere"})),
            ("the CA certificate is unusable", desk.status({"certificate-authority": "plugin"})),
            ("do not belong together", desk.status(user={"client-certificate": "own/node-1.pem", "client-key": "other/node-1.key"}))):
        assert cause in said, "%s: %s" % (cause, said)
