"""A mutating admission webhook, as clusters with a registry mirror and a service mesh have it.

    python3 -m tests.k8s.webhook CERTIFICATE KEY      serves on a free port of 127.0.0.1, which it prints

Every Pod of the operator gets its images from the mirror, a larger CPU request, and a sidecar in the first place that never ends.
"""
import base64, contextlib, http.server, json, ssl, subprocess, sys

from tests.k8s.images import CLIENTS, MIRROR
from tests.k8s.pods import RESTRICTED
from tests.support import ROOT

SIDECAR = {"name": "agent", "image": CLIENTS, "command": ["sh", "-c", "trap exit TERM; sleep 86400 & wait"], "securityContext": RESTRICTED}


def patch_of(pod):
    containers = [{**container, "image": MIRROR + container["image"], "resources": {"requests": {"cpu": "110m"}}} for container in pod["spec"]["containers"]]
    return [{"op": "replace", "path": "/spec/containers", "value": [SIDECAR, *containers]}]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        patch = base64.b64encode(json.dumps(patch_of(request["object"])).encode()).decode()
        body = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
                           "response": {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch", "patch": patch}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def registered(test):
    """The webhook runs beside the API server, and applies to the namespace of the test."""
    certificate, key = test.folder / "webhook.crt", test.folder / "webhook.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "1", "-subj", "/CN=webhook",
                    "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key], check=True, capture_output=True)
    with subprocess.Popen(test.machine.in_control_plane(sys.executable, "-m", __name__, certificate, key), cwd=ROOT,
                          stdout=subprocess.PIPE, text=True) as server:
        try:
            test.kube.apply({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration", "metadata": {"name": test.kube.namespace}, "webhooks": [{
                "name": "mirror.rustqueue.example", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Fail",
                "clientConfig": {"url": "https://127.0.0.1:%d/" % int(server.stdout.readline()), "caBundle": base64.b64encode(certificate.read_bytes()).decode()},
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": test.kube.namespace}},
                "objectSelector": {"matchLabels": {"app.kubernetes.io/managed-by": "rustqueue-operator"}},
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]}]})
            yield
        finally:
            test.kube.run("delete", "mutatingwebhookconfiguration", test.kube.namespace, "--ignore-not-found", check=False)
            server.kill()


def main():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[1], sys.argv[2])
    server.socket = context.wrap_socket(server.socket, server_side=True)
    print(server.server_address[1], flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
