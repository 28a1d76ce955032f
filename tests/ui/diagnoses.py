"""A Console over the cluster of the on-call incidents, and the anomalies on its page."""
from tests.oncall import incidents as oncall
from tests.support.ports import free_port, reachable
from tests.support.web import request
from tests.ui.world import PAGE

TITLES = {"consumers_hung": "Consumers hang", "dead_letters": "Dead letters", "channel_blocked": "The Channel is blocked", "no_channel": "The Topic has no Channel",
          "owners_differ": "Owners differ", "backlog_growing": "The backlog is growing", "no_consumer": "The Channel has no consumer",
          "broker_frozen": "A Broker is frozen", "broker_unreachable": "A Broker is not responding", "broker_fences_stale": "A Broker waits for the Console",
          "consumers_requeue": "Consumers requeue every message", "paused": "Messages wait in a paused Topic or Channel", "disk_filling": "A disk is nearly full",
          "disk_pressure": "A full disk stops publishes", "topic_full": "The Topic is full", "owner_unread": "A Broker has no consumer",
          "owner_unready": "Consumers read only some Brokers at a time", "consumer_via_proxy": "A consumer came through the proxy",
          "topic_dropping": "The Topic has dropped messages", "key_blocked": "A failing job holds up its key"}


class World:
    def __init__(self, workspace, *flags):
        self.cluster = oncall.start_cluster(workspace)
        in_build_tree = workspace.programs.resolve().parents[1] == PAGE.parent
        self.console, self.url = self.start_console("console", *([] if in_build_tree else ["--static-dir", PAGE]), "--poll-seconds", "1",
                                                    "--catalog-refresh-seconds", "2", "--grace-seconds", "3", *flags)

    def start_console(self, name, *flags):
        """Returns the program and its URL."""
        port = free_port()
        console = self.cluster.workspace.run("rustqueue-console", "--brokers", self.cluster.broker_list, "--token-file", "console.token",
                                             "--address", "127.0.0.1:%d" % port, *flags, name=name)
        return console.wait_until("listens", lambda: reachable(port)), "http://127.0.0.1:%d/" % port

    def snapshot(self):
        return request(self.url.split("/")[2], "GET", "/api/v1/snapshot")[1]


def anomaly(page, code, subject):
    """The anomaly, once the Overview lists it. The page shows only the first few until you ask for all."""
    row = page.locator(".anomaly", has=page.get_by_text(TITLES[code], exact=True)).filter(has=page.get_by_role("link", name=subject, exact=True))
    more = page.locator(".anomalies ~ button[aria-expanded=false]")
    while not row.count():
        row.or_(more).first.wait_for()
        more.evaluate_all("buttons => buttons.forEach(button => button.click())")
    return row
