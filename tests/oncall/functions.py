"""What the tests of `consume` need around it: three secured Brokers, and an HTTP function that can be stopped."""
import contextlib, http.server, json, socket, ssl, subprocess, threading

from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.web import Site

SECRET = "the worker"


def secured_cluster(workspace, **options):
    """Mutual TLS, AUTH and an admin token. `cluster.credentials` are the flags that a worker needs."""
    certificates = workspace.folder / "certificates"
    subprocess.run([ROOT / "scripts/dev-certs", certificates], check=True, capture_output=True)
    ca, certificate, key = (str(certificates / name) for name in ("ca.pem", "node-1.pem", "node-1.key"))
    grant = {"ttl": 3600, "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["subscribe"]}]}
    auth = Site(lambda method, path, query, body: (200, json.dumps(grant).encode()) if query["secret"] == SECRET else (403, b""))
    workspace.callback(auth.close)
    workspace.file("topics.toml", "topics = []\n")
    tls = {"certificate_file": certificate, "private_key_file": key, "client_ca_file": ca, "client_auth": "require-verify", "required": True}
    security = {"auth_http_addresses": [auth.address], "publish_token_file": workspace.file("publish.token", "the admin")}
    secured = {"queue": {"topics_file": "topics.toml"}, "security": security, "security.tls": tls}
    cluster = Cluster(workspace, secured, admin_token="the admin", **options)
    cluster.add_discovery().wait_healthy()
    cluster.environment["RUSTQUEUE_PUBLISH_TOKEN_FILE"] = security["publish_token_file"]
    cluster.ca, cluster.certificate, cluster.key = ca, certificate, key
    cluster.credentials = ["--tls-ca", ca, "--tls-cert", certificate, "--tls-key", key,
                           "--auth-secret-file", workspace.file("secret", "\ufeff" + SECRET + "\r\n")]
    return cluster


class Function:
    """`answer(headers, body)` returns a status, or a status and a reason phrase.

    While it is stopped, its port refuses connections.
    """

    def __init__(self, answer, certificate=None, key=None):
        self.answer, self.connections, self.context, self.port = answer, [], None, free_port()
        if certificate:
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.load_cert_chain(certificate, key)
        self.start()
        self.url = f"http{'s' if certificate else ''}://127.0.0.1:{self.port}/run"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        function = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                status = function.answer(self.headers, self.rfile.read(int(self.headers["Content-Length"])))
                self.send_response(*status) if isinstance(status, tuple) else self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 256

            def finish_request(self, request, address):
                with contextlib.suppress(OSError):
                    if function.context:
                        request = function.context.wrap_socket(request, server_side=True)
                    function.connections.append(request)
                    super().finish_request(request, address)

        self.server = Server(("127.0.0.1", self.port), Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()
        while self.connections:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(self.connections.pop(), socket.SHUT_RDWR)
