"""What `rustqueuectl clients` and `topics` show of HTTP workers, and of a consumer's --rate."""
import json, re

from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import exchange

AGENT = "rustqueue-python/0.17.0 (mailer-1)"


def test_a_worker_with_eight_jobs_on_three_brokers_is_one_row(workspace):
    cluster = Cluster(workspace, {"queue": {"http_consumers": True}})
    cluster.create("orders", "billing", "shipping")
    cluster.publish("orders", 8)
    for number in range(8):
        assert exchange(cluster.brokers[number % 3].address, "POST", "/v1/receive?topic=orders&channel=billing", None, {"User-Agent": AGENT})[0] == 200
    workspace.run("rustqueuectl", "--brokers", cluster.broker_list, "consume", "orders", "shipping", "--rate", "90/m", "--", "true")

    def shown(*words, output):
        return cluster.ctl(*words, "-o", output).stdout.decode()
    until("consume has connected", lambda: "3 consumer connections and 1 HTTP worker\n" in shown("clients", output="table"))
    table = shown("clients", output="table")
    assert re.search(r"^orders +billing +127.0.0.1 +working +8 +\d+s +" + re.escape(AGENT) + "$", table, re.M), table
    assert table.count("  90/m\n") == 3 and "http-workers" not in table, table
    assert "CLIENT" not in shown("clients", "orders", "billing", output="table")
    assert re.search(r"^billing +\(all\) .* 1 +- +-$", shown("topics", "orders", output="table"), re.M)

    # Scripts still get the Brokers' own rows.
    document = json.loads(shown("clients", output="json"))
    assert [row["rate_per_hour"] for row in document["clients"] if row["channel"] == "shipping"] == [5400] * 3
    assert sum(row["protocol"] == "HTTP" for row in document["clients"]) == shown("clients", output="plain").count("\tbilling\t") == 11
    assert [(row["user_agent"], row["in_flight"], len(row["brokers"])) for row in document["http_workers"]] == [(AGENT, 8, 3)]
    billing = json.loads(shown("topics", "orders", output="json"))["topics"][0]["channels"][0]
    assert (billing["http_workers"], sum(part["consumers"] for part in billing["brokers"])) == (1, 11)


def test_a_dead_worker_stays_in_the_list_and_topics_names_the_file(workspace):
    topics = workspace.file("shop.toml", '[[topics]]\nname = "orders"\nchannels = ["billing"]\n')
    cluster = Cluster(workspace, {"queue": {"http_consumers": True, "topics_file": topics}}, brokers=1)
    cluster.publish("orders", 2)
    address, names = cluster.brokers[0].address, "topic=orders&channel=billing"
    receipt = exchange(address, "POST", f"/v1/receive?{names}", None, {"User-Agent": AGENT})[2]["X-RustQueue-Receipt"]
    assert exchange(address, "POST", f"/v1/finish?{names}&receipt={receipt}")[0] == 200
    assert exchange(address, "POST", f"/v1/receive?{names}&lease=1000", None, {"User-Agent": AGENT})[0] == 200

    def shown(*words):
        return cluster.ctl(*words, "-o", "table").stdout.decode()
    until("the worker is dead", lambda: re.search(r"^orders +billing +127.0.0.1 +dead +0 ", shown("clients"), re.M))
    assert "; jobs usually take " in shown("clients") and "0 HTTP workers\n" in shown("clients")
    assert "\nDeclared in: shop.toml\n" in shown("topics", "orders")
