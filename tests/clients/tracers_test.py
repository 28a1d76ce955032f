"""Tracers wrap Node's http.request, and copy its options on the way."""
import pytest

from tests.compat import build
from tests.support import ROOT

pytestmark = pytest.mark.parametrize("language", ["typescript"])

TOKEN = "the-right-token-0123456789"
TRACERS, INSTALLED = ROOT / "tests/clients/tracers", build.OUT / "tracers"
# Datadog's agent is the relay, and everything else that the tracer would send is off.
QUIET = dict.fromkeys(("DD_INSTRUMENTATION_TELEMETRY_ENABLED", "DD_REMOTE_CONFIGURATION_ENABLED", "DD_CRASHTRACKING_ENABLED",
                       "DD_TRACE_STARTUP_LOGS"), "false")


@build.one_at_a_time
def tracers():
    build.node_with(INSTALLED, TRACERS, "--omit=optional")


@pytest.mark.parametrize(("module", "mark"), [(TRACERS / "opentelemetry.cjs", "X-Traced"), ("dd-trace/init", "X-Datadog-Trace-Id")],
                         ids=["opentelemetry", "datadog"])
def test_rule_13_requests_keep_their_headers_under_a_tracer(start, workspace, module, mark):
    tracers()
    rig = start(admin_token=TOKEN, config={"security": {"publish_token_file": workspace.file("publish.token", TOKEN)}})
    env = {"NODE_PATH": str(INSTALLED / "node_modules"), "NODE_OPTIONS": f'--require "{module}"',
           "DD_TRACE_AGENT_URL": rig.relay.url, **QUIET}
    rig.producer(env, token=TOKEN).value("publish", bodies=[b"traced"])
    rig.worker(env, token=TOKEN).wait_for("done")
    rig.wait_until_empty()

    assert mark in rig.relay.requests("pub")[0].headers, "the tracer is not active"
    for verb in ("pub", "receive", "finish"):
        headers = rig.relay.requests(verb)[0].headers
        assert (headers["Authorization"], headers["Accept"]) == (f"Bearer {TOKEN}", "application/json"), verb
        assert headers["User-Agent"].startswith("rustqueue-node/"), verb
