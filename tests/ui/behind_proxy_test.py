"""The Console behind a login proxy that serves it under a prefix, and strips that."""
import http.client, http.server, threading

import pytest

from tests.support.waiting import until
from tests.ui.failed import ADDRESS, World, confirm, panel_of, shown_ids, unlock
from tests.ui.page import opened

PREFIX = "/tools/queue"


class Forwarder(http.server.BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.server.refusal:
            status, headers, content = self.server.refusal, [("Location", PREFIX + "/login"), ("Content-Type", "text/html")], b"<p>Sign in</p>"
        else:
            console = http.client.HTTPConnection(self.server.console, timeout=60)
            console.request(self.command, self.path.removeprefix(PREFIX), body or None, dict(self.headers))
            response = console.getresponse()
            status, headers, content = response.status, response.getheaders(), response.read()
            console.close()
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("connection", "transfer-encoding"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = forward

    def log_message(self, *arguments):
        pass


@pytest.fixture
def world(workspace):
    world = World(workspace)
    world.front = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Forwarder)
    world.front.console, world.front.refusal = world.console.address, None
    world.url = f"http://127.0.0.1:{world.front.server_port}{PREFIX}/"
    threading.Thread(target=world.front.serve_forever, daemon=True).start()
    workspace.callback(world.front.server_close)
    workspace.callback(world.front.shutdown)
    return world


def test_unlocking_works_under_a_stripped_prefix(browser, world):
    job = world.fail(0, b"timed out")
    with opened(browser, world.url, ADDRESS) as page:
        panel = panel_of(page)
        unlock(page)
        panel.get_by_text("timed out").wait_for()
        assert [cookie["path"] for cookie in page.context.cookies()] == [PREFIX + "/api/v1/management"]
        panel.get_by_label("Select job " + job).check()
        panel.get_by_role("button", name="Retry selected").click()
        confirm(page, "Retry 1 job")
        until("it has left the list", lambda: shown_ids(panel) == [])
    assert world.work() == [1, 0, 0]


def test_an_expired_login_says_so(browser, world):
    """Login proxies redirect, refuse, or send their own page as a success."""
    with opened(browser, world.url, "#overview", quiet=False) as page:
        notice = page.get_by_text("Sign in again", exact=True)
        for status in (302, 401, 200):
            world.front.refusal = status
            notice.wait_for()
            world.front.refusal = None
            notice.wait_for(state="detached")
