"""The transport matrix: the same cases of each client over plain, compressed, encrypted and authenticated connections.

    B-93  the plain and the secure (TLS, client certificate, AUTH, Deflate) matrix; its part about lookup is in lookup_test.py
    C-99  go-nsq stops with messages in flight (graceful-stop)
    C-100 pynsq with REQ beyond an hour (requeue-beyond-an-hour), and streams through Snappy and Deflate
    C-101, C-102 nsqjs: many-connections, writer-close
"""
import concurrent.futures, contextlib, functools, json

import pytest

from tests.compat import build
from tests.compat.certificates import certificates
from tests.compat.differential.wire import ADMIN_TOKEN, ADMIN_TOKEN_FILE
from tests.compat.libraries import CONFIG, OVER_EVERY_TRANSPORT, run_cases
from tests.support.web import Site

SECRET, NAME = "compat-secret", "rustqueue-1"


def auth_server(tls, common_name):
    """Grants everything for one second to the one secret, over a connection with or without TLS and with the certificate's
    name."""
    granted = {"ttl": 1, "identity": "compat", "identity_url": "", "authorizations": [
        {"topic": ".*", "channels": [".*"], "permissions": ["subscribe", "publish"]}]}

    def answer(method, path, query, body):
        good = (query.get("secret"), query.get("tls"), query.get("common_name")) == (SECRET, tls, common_name)
        return (200, json.dumps(granted).encode()) if good else (403, b"{}")
    return Site(answer)


@pytest.fixture(scope="module")
def file(shared):
    return certificates(shared.folder / "certificates")


@pytest.fixture(scope="module", params=["plain", "auth", "tls", "tls+auth", "mtls", "mtls+auth"])
def security(request):
    return request.param


@pytest.fixture(scope="module")
def secured(shared, file, security):
    """A Broker, and the flags with which every client reaches it."""
    # All cases connect at once, and on a busy machine a client can need more than the default 5 s for its handshakes.
    config, flags = {**CONFIG, "limits": {"client_handshake_timeout_ms": 60000, "auth_timeout_ms": 60000}}, []
    encrypted, mutual, authorized = (word in security for word in ("tls", "mtls", "auth"))
    if encrypted:
        config["security.tls"] = {"certificate_file": file("node-1.pem"), "private_key_file": file("node-1.key"), "required": True}
        flags += ["--tls-ca", file("ca.pem")]
    if mutual:
        spelling = {"require_client_certificate": True} if authorized else {"client_auth": "require-verify"}
        config["security.tls"].update(spelling, client_ca_file=file("ca.pem"))
        flags += ["--tls-cert", file("node-1.pem"), "--tls-key", file("node-1.pk8")]
    if authorized:
        auth = shared.enter_context(contextlib.closing(auth_server(json.dumps(encrypted), NAME if mutual else "")))
        config["security"] = {"auth_http_addresses": [f"http://{auth.address}/auth" if mutual else auth.address]}
        flags += ["--auth-secret", SECRET]
    if mutual or authorized:  # Some cases create their Topics over HTTP.
        config["security"] = config.get("security", {}) | {"admin_token_file": str(ADMIN_TOKEN_FILE)}
    broker = shared.broker(config, data=security, name=security)
    broker.token = ADMIN_TOKEN
    yield broker.wait_ready(), flags
    broker.stop()


@pytest.fixture(scope="module")
def runs(secured, security, selected):
    """For a compression, the run of each selected library. They all use the transport at the same time."""
    @functools.cache
    def over(compression):
        broker, flags = secured
        flags = flags if compression == "uncompressed" else [*flags, "--" + compression]
        libraries = [each["library"] for each in selected if (each["security"], each["compression"]) == (security, compression)]
        with concurrent.futures.ThreadPoolExecutor(len(libraries)) as pool:
            return {name: pool.submit(run_cases, name, broker, OVER_EVERY_TRANSPORT[name], *flags) for name in libraries}
    return over


@pytest.mark.parametrize("library", build.LIBRARIES)
@pytest.mark.parametrize("compression", ["uncompressed", "snappy", "deflate"])
def test_transport(runs, compression, library):
    assert runs(compression)[library].result() == {}
