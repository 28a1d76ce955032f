"""An upgrade gives the console token no new right, and a new Console names the Brokers that cannot list failed jobs."""
import pytest

from tests.support.ports import free_port
from tests.support.web import answers, get

NAMES = "?topic=t&channel=c"
CONSOLE = {"Authorization": "Bearer secret"}
ROUTES = [("GET", ""), ("POST", "/redrive"), ("POST", "/purge"), ("POST", "/redrive-ids"), ("POST", "/purge-ids")]


@pytest.mark.parametrize("management", [False, True])
def test_the_routes_stay_closed_until_their_switch_is_set(versions, workspace, management):
    token = workspace.file("console.token", "secret")
    config = {"security": {"console_token_file": token, "console_management_enabled": management}}
    ports, console = (free_port(), free_port()), "127.0.0.1:%d" % free_port()
    workspace.run("rustqueue-console", "--brokers", "127.0.0.1:%d" % ports[1], "--address", console, "--token-file", token,
                  "--dead-letters").wait_until("has read its token", lambda: answers(console, "/readyz"))

    def run(programs, **options):
        server = workspace.broker(config, program=programs / "rustqueued", ports=ports, **options).wait_ready()
        server.post("/v1/manage/fences/sync", {}, CONSOLE, want=200 if management else 404)
        return server

    def listed():
        page = get(console, "/api/v1/management/dead-letters" + NAMES)
        return page["total"], [each["reason"] for each in page["missing_brokers"]]

    # The operator sets this variable, which an old Broker must ignore.
    switch = {"RUSTQUEUE_SECURITY_CONSOLE_DEAD_LETTERS": "true"}
    with run(versions.old, env=switch) as server:
        server.create("t", "c")
        server.publish("t.c.DLQ", ["job"])
        assert listed() == (0, ["disabled"])
        server.stop()
    with run(versions.new) as server:
        assert {server.request(method, "/v1/manage/dead-letters" + route + NAMES, None, CONSOLE)[0] for method, route in ROUTES} == {404}
        assert listed() == (0, ["disabled"])
        server.stop()
    with run(versions.new, env=switch):
        assert listed() == (1, [])
