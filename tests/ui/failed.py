"""Three Brokers whose jobs fail, and a Console that lists them. Every byte between the two is recorded."""
import contextlib, json, urllib.parse

from tests.cluster.relay import Relay
from tests.support.cluster import Cluster
from tests.support.web import exchange, get
from tests.ui.world import PAGE, TOKEN, Console

CHANNEL = "topic=emails&channel=sender"
ADDRESS = "#topics?" + CHANNEL
BODY = "a-private-body"
ERRORS = [b"HTTP 502: bad gateway", b"invalid address: nobody", b'<img src=x onerror="alert(1)"><b>bold</b>', b"bell\x07 \xff\xfe \xe2\x80\xae",
          b"W" * 300, b"timed out"]


class Tap(Relay):
    """Keeps what the Broker sends."""

    def __init__(self, port):
        self.streams = []
        super().__init__(port)

    def carry(self, connection, source, target):
        seen = bytearray()
        if source == "far":
            self.streams.append(seen)
        with contextlib.suppress(OSError):
            while data := connection[source].recv(65536):
                seen += data
                connection[target].sendall(data)
        self.close(connection)


class World:
    def __init__(self, workspace, errors=True, flags=("--dead-letters",), config=None):
        self.workspace, self.page, self.token = workspace, PAGE, workspace.file("token", TOKEN)
        security = {"console_token_file": self.token, "console_dead_letters": True, "console_errors": errors}
        self.cluster = Cluster(workspace, {"security": security, "queue": {"http_consumers": True, **(config or {})}}, admin_token="admin-token")
        self.brokers = self.cluster.brokers
        self.cluster.create("emails", "sender")
        self.taps = [Tap(broker.http) for broker in self.brokers]
        for tap in self.taps:
            workspace.callback(tap.end)
        self.console = Console(self, "--name", "shop", "--brokers", ",".join(tap.address for tap in self.taps), *flags)
        self.url = self.console.url

    def receive(self, number, agent="mailer/1.0"):
        """The headers of the next job of that Broker, or None."""
        status, _, headers = exchange(self.brokers[number].address, "POST", f"/v1/receive?{CHANNEL}&wait=0&lease=600000", None, {"User-Agent": agent})
        return headers if status == 200 else None

    def end(self, number, verb, headers, error=b""):
        self.brokers[number].post(f"/v1/{verb}?{CHANNEL}&receipt={headers['X-RustQueue-Receipt']}", error)

    def publish(self, number, key=None):
        query = "" if key is None else "&key=" + urllib.parse.quote(key, safe="")
        return json.loads(self.brokers[number].post("/pub?topic=emails&ids=true" + query, BODY.encode())[1])["first_id"]

    def fail(self, number, error, verb="reject", key=None):
        """A new job fails on that Broker until it is a dead letter. Returns its ID."""
        job = self.publish(number, key)

        def is_listed():
            if headers := self.receive(number):
                self.end(number, verb, headers, error)
            return self.listed("&id=" + job)["jobs"]
        self.console.wait_until("lists the job", is_listed)
        return job

    def listed(self, more=""):
        return get(self.console.address, f"/api/v1/management/dead-letters?{CHANNEL}{more}")

    def work(self):
        """Finishes every waiting job, and returns how many each Broker had."""
        counts = [0] * len(self.brokers)
        for number in range(len(counts)):
            while headers := self.receive(number):
                self.end(number, "finish", headers)
                counts[number] += 1
        return counts

    def wire(self):
        return b"".join(bytes(stream) for tap in self.taps for stream in tap.streams)

    def logged(self, event):
        return [line for line in self.console.output().splitlines() if event in line]


def fail_all(world):
    return [world.fail(number % 3, error) for number, error in enumerate(ERRORS)]


def shown_ids(panel):
    return panel.locator("tbody kbd").all_text_contents()


def confirm(page, label):
    page.get_by_role("dialog").get_by_role("button", name=label, exact=True).dblclick()


def panel_of(page):
    panel = page.locator("section.failed:not(.blocked)")
    panel.wait_for()
    return panel


def unlock(page):
    panel_of(page).locator(".strip button").click()
    page.get_by_role("dialog").get_by_role("textbox").fill("shop")
    page.keyboard.press("Enter")
    page.get_by_role("dialog").wait_for(state="detached")
