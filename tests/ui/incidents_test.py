"""What the page says during real incidents. The cases run in order on one cluster, and each incident stays while the later ones
happen."""
import os, re

import pytest

from tests.oncall import incidents as oncall
from tests.support.consumer import Consumer
from tests.support.waiting import until
from tests.ui.diagnoses import World, anomaly
from tests.ui.page import PATIENCE_MS, WIDE, english, findings, opened, tile

pytestmark = pytest.mark.steps

BROKEN_ADDRESSES = r"""[...document.querySelectorAll("td, th")].filter(cell => /^[\d.]+:\d{4,}$/.test(cell.innerText)).filter(cell => {
  const range = new Range();
  range.selectNodeContents(cell);
  return new Set([...range.getClientRects()].map(line => line.top)).size > 1;
}).map(cell => cell.innerText)"""
CUT_TABLES = """[...document.querySelectorAll(".scroll")].filter(box => box.scrollWidth > box.clientWidth)
  .map(box => `${box.scrollWidth - box.clientWidth} px: ${box.querySelector("thead").textContent}`)"""
BROKEN_PORTS = r"""[...document.querySelectorAll("code, code *")].flatMap(e => [...e.childNodes]).flatMap(text =>
  [...(text.data ?? "").matchAll(/:\d{4,}/g)].filter(port => {
    const range = new Range();
    range.setStart(text, port.index);
    range.setEnd(text, port.index + port[0].length);
    return range.getClientRects().length > 1;
  }))"""


@pytest.fixture(scope="module")
def world(shared):
    return World(shared)


def why(browser, world, topic, text):
    with opened(browser, world.url, "#topics?topic=%s&channel=billing" % topic) as page:
        page.locator(".why", has_text=text).wait_for()


def read(browser, world, pictures, pages):
    """Each page, at the width of a laptop, is in one language and has no raw markup."""
    for language in ("en", "zh"):
        for name, (address, there) in pages.items():
            with opened(browser, world.url, address, 1366, {"language": language}) as page:
                page.wait_for_selector(there)
                if pictures:
                    page.screenshot(path="%s/incident-%s-%s.png" % (pictures, name, language), full_page=True)
                text = page.locator("main").inner_text()
                assert not re.search("[`\u202e]|lettersOldest|死信最早", text) and page.evaluate(WIDE) == 0, text
                assert (english(page) if language == "zh" else re.findall("[\u4e00-\u9fff]+", text)) == [], name
                assert page.evaluate(BROKEN_ADDRESSES) + page.evaluate(BROKEN_PORTS) + page.evaluate(CUT_TABLES) == [], name


@pytest.fixture
def still(workspace):
    """A cluster of its own, with 30 dead letters and a backlog of 12 waiting and 5 deferred messages."""
    world = World(workspace)
    oncall.dead_letters(world.cluster)
    world.cluster.create("orders", "billing")
    world.cluster.brokers[0].publish("orders", ["now"] * 12)
    with world.cluster.brokers[0].connect() as client:
        for _ in range(5):
            client.pub("orders", b"later", 3_500_000)
    expected = {"orders": 17, "failing": 0, "failing.billing.DLQ": 30}
    until("the Console has counted them", lambda: {topic["name"]: topic["depth"] for topic in world.snapshot().get("topics", [])} == expected)
    return world


def test_letters_are_not_waiting(browser, still):
    """dead letters have a figure of their own on every page and their advice stands once; the API keeps its meaning"""
    assert still.snapshot()["summary"]["waiting"] == 42
    with opened(browser, still.url, "#overview") as page:
        assert (tile(page, "Waiting"), tile(page, "Dead letters")) == ("12", "30")
        assert page.locator(".deepest strong").all_text_contents() == ["17"]
        assert anomaly(page, "dead_letters", "failing/billing").inner_text().count("redrive") == 1
        chart = page.get_by_role("region", name="Waiting messages")
        chart.get_by_role("button", name="Show as table").click()
        assert chart.locator("tbody td").first.text_content() == "12"
        page.goto(still.url + "#topics")
        row = page.locator("tbody tr", has_text="30 dead letters")
        assert row.locator("td").first.text_content() == "–"
        assert page.locator("tbody th a").first.text_content() == "orders"
        row.get_by_role("link").click()
        page.get_by_text("Dead letters stay here").wait_for()
        assert tile(page, "Dead letters") == "30"


def test_healthy(browser, world):
    """a healthy busy cluster has no anomaly, and its one file system counts once"""
    oncall.healthy_traffic(world.cluster)
    until("the Console has rates", lambda: any(channel["finished_per_second"] for topic in world.snapshot().get("topics", []) for channel in topic["channels"]))
    with opened(browser, world.url, "#overview") as page:
        page.get_by_text("No anomalies.").wait_for()
    volume = os.statvfs(world.cluster.folder)
    assert world.snapshot()["storage"]["total_bytes"] == volume.f_frsize * volume.f_blocks


def test_of_channels(browser, world):
    """each incident of a Topic or Channel gets its diagnosis and a command, and the healthy Topic gets none"""
    with opened(browser, world.url, "#overview") as page:
        for code, subject in reversed([incident(world.cluster) for incident in oncall.CHANNEL_INCIDENTS]):
            assert anomaly(page, code, subject).locator("code").first.text_content().startswith("rustqueuectl ")
        page.wait_for_function("() => ![...document.querySelectorAll('.anomaly a')].some(a => a.textContent.startsWith('healthy'))")
        assert findings(page) == []


def test_channel_pages(browser, world):
    """a Channel's page blames timeouts and not RDY, counts the paused owners, and shows the dead letters that are left"""
    why(browser, world, "half-paused", "paused on 1 of 3 Brokers")
    why(browser, world, "unread", "Messages wait on %s, where no client" % world.cluster.brokers[2].address)
    why(browser, world, "unready", "raise their max_in_flight to 3 or more")
    why(browser, world, "blocked", "New messages are not delivered")
    with opened(browser, world.url, "#topics?topic=failing&channel=billing") as page:
        page.locator(".why", has_text="but 30 messages are dead letters").wait_for()
        page.get_by_text("rustqueuectl dead-letters redrive failing billing --brokers " + ",".join(sorted(broker.address for broker in world.cluster.brokers))).wait_for()
    for topic, ready in (("hung-again", 200), ("hung-with-backlog", 5)):
        oncall.hung_consumer(world.cluster, topic, ready)
        why(browser, world, topic, "Messages time out")


def test_said_once(browser, world):
    """a Channel's page names a stopped consumer once, offers peek before delete, and finds a hung one before its first timeout"""
    with opened(browser, world.url, "#topics?topic=abandoned&channel=billing", choices={"language": "zh"}) as page:
        page.locator(".advice").wait_for()
        assert [line.split(" --")[0] for line in page.locator(".advice code").all_text_contents()] == [
            "rustqueuectl peek abandoned billing", "rustqueuectl channel delete abandoned billing"]
        assert page.locator(".anomaly, main [lang=en]").count() == 0 and page.get_by_text("没有客户端连接").count() == 1
        for topic, text in (("silent", "它已卡住"), ("silent-backlog", "它已卡住"), ("requeued", "没有完成任何一条"), ("paused", "Topic 已暂停")):
            page.goto("%s#topics?topic=%s&channel=billing" % (world.url, topic))
            page.locator(".advice code", has_text=" %s " % topic).wait_for()
            page.locator(".why", has_text=text).wait_for()


def test_of_limits(browser, world):
    """a full Topic is an anomaly, and its page shows the declared settings, the use of the limit and the reach of a rewind"""
    world.cluster.declare("limited", 'max_backlog_bytes = "8MiB"\nkeep_finished_seconds = "2h"\nchannels = [{ name = "billing", max_deliveries = 0 }]')
    broker = world.cluster.brokers[1]
    while broker.topic("limited")["declared"]["backlog_bytes"] < 8 << 20:
        broker.publish("limited", ["x" * 100_000] * 5)
    with opened(browser, world.url, "#overview") as page:
        anomaly(page, "topic_full", "limited").get_by_role("link").click()
        panel = page.get_by_role("region", name="Declared by the entry limited")
        panel.get_by_text("then publishes are refused").wait_for()
        assert all(text in panel.inner_text() for text in ("on " + broker.address, "billing: no limit", "Finished messages are kept for")), panel.inner_text()
        assert panel.locator(".meter--alarm").count() == 1 and panel.locator("time").count() == 1
        assert findings(page) == []


def test_of_a_home(browser, world, pictures):
    """a Topic shows its home, its next tick and its Channel's limits, and a backlog behind one gets no advice to add workers"""
    home = world.cluster.brokers[0]
    world.cluster.add_entry('[[topics]]\nname = "reports"\nhome = 1\nschedule = "0 0 29 2 *"\n'
                            'channels = [{ name = "billing", rate = "30/m", max_running = 4 }]\n')
    until("the home has the Topic", lambda: (home.topic("reports") or {}).get("channels"))
    worker = Consumer(home, "reports", "billing", lambda id_, _: b"FIN %s\n" % id_)
    home.publish("reports", ["job"] * 500)
    with opened(browser, world.url, "#topics?q=reports") as page:
        row = page.get_by_role("row").filter(has_text="at its rate limit")
        assert "Next tick" in row.inner_text()
        row.get_by_role("link", name="reports", exact=True).click()
        panel = page.get_by_role("region", name="Declared by the entry reports")
        assert all(text in panel.inner_text() for text in ("node ID 1", "0 0 29 2 *", "billing: 30/m", "billing: 4")), panel.inner_text()
        assert panel.locator("time").first.get_attribute("datetime").endswith("-02-29T00:00:00.000Z")
        page.get_by_role("link", name="billing", exact=True).click()
        page.locator(".why", has_text="more workers would not help").wait_for()
        assert "30/m" in page.get_by_role("region", name="Limits for all workers together").inner_text()
        assert not re.search("add (workers|consumers)", page.locator("main").inner_text(), re.I)
    read(browser, world, pictures, {"home": ("#topics?topic=reports", "kbd"), "ticks": ("#topics?q=reports", "time"),
                                    "rate": ("#topics?topic=reports&channel=billing", ".why")})
    worker.stop()
    home.post("/channel/empty?topic=reports&channel=billing")


def test_of_a_blocked_key(browser, workspace, pictures):
    """a job that keeps failing is named with the jobs behind it, and its key appears nowhere"""
    world = World(workspace)
    home = world.cluster.brokers[0]
    world.cluster.add_entry('[[topics]]\nname = "accounts"\nhome = 1\nchannels = [{ name = "billing", max_running_per_key = 1, max_deliveries = 0 }]\n')
    until("the home has the Topic", lambda: (home.topic("accounts") or {}).get("channels"))
    home.post("/mpub?topic=accounts&key=tenant-42", b"job\n" * 8)
    delays = iter([0, 0])
    worker = Consumer(home, "accounts", "billing", lambda id_, _: b"REQ %s %d\n" % (id_, next(delays, 600_000)))
    with opened(browser, world.url, "#overview") as page:
        row = anomaly(page, "key_blocked", "accounts/billing")
        assert re.search(r"has had 3 attempts, with 7 waiting messages.*keys blocked accounts billing", row.text_content(), re.S)
        page.goto(world.url + "#topics?q=accounts")
        page.get_by_role("row").filter(has_text="at its limit per key").get_by_role("link", name="accounts", exact=True).click()
        panel = page.get_by_role("region", name="Declared by the entry accounts")
        assert re.search(r"per key\s+billing: 1\s+Waiting for their key\s+billing: 7", panel.inner_text()), panel.inner_text()
        page.get_by_role("link", name="billing", exact=True).click()
        page.locator(".why", has_text="See the blocked keys").wait_for()
        assert re.search(r"Waiting for their key\s+7", page.get_by_role("region", name="Limits for all workers together").inner_text())
        assert not re.search("add (workers|consumers)|tenant", page.locator("main").inner_text(), re.I)
    assert "tenant" not in str(world.snapshot())
    read(browser, world, pictures, {"key-topic": ("#topics?topic=accounts", "time"), "key": ("#topics?topic=accounts&channel=billing", ".why")})
    worker.stop()


def test_in_both_languages(browser, world, pictures):
    """a loss comes first, and the Chinese pages are Chinese throughout"""
    with opened(browser, world.url, "#overview") as page:
        anomaly(page, *oncall.dropping_topic(world.cluster))
        assert page.locator(".anomaly a").first.text_content() == "dropping"
    with world.cluster.brokers[0].connect() as client:
        client.identify(heartbeat_interval=60000, client_id="worker\u202e-1", user_agent="a-library-with-a-long-name/1.2.3+and-a-long-build-number-behind-it")
        client.subscribe("unready", "billing", 1)
        read(browser, world, pictures, {"clients": ("#topics?topic=unready&channel=billing", "text=worker<U+202E>-1")})
    read(browser, world, pictures, {"overview": ("#overview", ".anomaly kbd"), "limit": ("#topics?topic=limited", ".meter"),
                                    "letters": ("#topics?topic=failing&channel=billing", ".why")})
    with opened(browser, world.url, "#overview", 1366, {"language": "zh"}) as page:
        chart = page.locator(".trend").last
        tip = until("the chart has a tooltip", lambda: chart.locator("path.line").first.hover(force=True) or "".join(chart.locator(".cds--cc--tooltip").all_inner_texts()))
        assert not re.search("[A-Za-z]{2}", tip), tip


def test_long_names(browser, world, pictures):
    """a Channel finds its dead letters under their shortened name, and long names leave room for titles and figures"""
    topic = "customer-notifications.order-confirmation-emails.europe.v2"
    with opened(browser, world.url, "#overview", 1366) as page:
        title = anomaly(page, *oncall.dead_letters(world.cluster, topic)).locator("strong")
        assert title.bounding_box()["width"] > 100
        page.goto("%s#topics?topic=%s&channel=billing" % (world.url, topic))
        page.locator(".why", has_text="but 30 messages are dead letters").wait_for()
        page.locator("code", has_text="rustqueuectl dead-letters redrive %s billing" % topic).wait_for()
    read(browser, world, pictures, {"long-names": ("#topics", "text=" + topic)})


def test_of_disks(browser, world):
    """a disk that fills is an anomaly before publishes stop, which names the largest Topic and its Channel"""
    with opened(browser, world.url, "#overview") as page:
        for incident, state in ((oncall.filling_disk, "nearly full"), (oncall.full_disk, "refuses publishes")):
            page.goto(world.url + "#overview")
            anomaly(page, *incident(world.cluster)).get_by_text(re.compile("Topic blobs takes .* its Channel resize")).wait_for()
            page.goto(world.url + "#storage")
            page.locator("tbody tr", has_text=world.cluster.brokers[0].address).get_by_text(state).wait_for()
        assert page.get_by_role("table", name="Largest Topics").locator("tbody th").first.text_content() == "blobs"
        page.goto(world.url + "#brokers?broker=" + world.cluster.brokers[0].address)
        anomaly(page, "disk_pressure", world.cluster.brokers[0].address)


def test_without_its_page(browser, world):
    """a Console without its page says so in the log and in the browser, and one in a build tree finds the page by itself"""
    console, url = world.start_console("console-without-page", "--static-dir", "nowhere")
    until("it logs that", lambda: "page_missing" in console.output())
    context = browser.new_context()
    try:
        page = context.new_page()
        page.goto(url, timeout=PATIENCE_MS)
        assert "cannot read nowhere/index.html" in page.locator("body").inner_text()
    finally:
        context.close()
        console.kill()
    assert "page_missing" not in world.console.output()


def test_of_brokers(browser, world):
    """a frozen, a killed and an unready Broker are anomalies, and a Channel of the killed one is unknown"""
    world.cluster.create("stranded", "billing")
    until("the Console has seen the Topic on every Broker",
          lambda: [len(topic["owners"]) for topic in world.snapshot()["topics"] if topic["name"] == "stranded"] == [3])
    with opened(browser, world.url, "#overview") as page:
        for incident in oncall.BROKER_INCIDENTS:
            anomaly(page, *incident(world.cluster))
        page.locator(".anomaly").first.get_by_text("No Broker accepts publishes", exact=True).wait_for()
        page.goto(world.url + "#topics?topic=stranded")
        page.locator(".tile", has=page.get_by_text("Stored", exact=True)).get_by_text(re.compile("at least|unknown")).first.wait_for()
    with opened(browser, world.url, "#topics?topic=stranded&channel=billing") as page:
        page.locator(".why", has_text=re.compile("^Unknown")).wait_for()
        row = page.locator("tbody tr", has_text=world.cluster.brokers[2].address)
        assert row.locator("td").first.text_content() == "unknown"


def test_of_brokers_in_both_languages(browser, world, pictures):
    read(browser, world, pictures, {
        "brokers": ("#overview", ".anomaly--critical"), "stranded": ("#topics?topic=stranded&channel=billing", ".why"),
        "killed": ("#brokers?broker=" + world.cluster.brokers[2].address, ".why")})


def test_of_the_topics_file_in_chinese(browser, world):
    """a warning is translated, and a parser's error is labelled as the Broker's"""
    with opened(browser, world.url, "#overview", 1366, {"language": "zh"}) as page:
        page.locator(".anomalies ~ button").click()  # The earlier incidents fill the first rows.
        for content, words in (('topics = [{name = "a", overflow = "drop_oldest"}]', "overflow 不起作用"),
                               ("topics = [", "Broker 的原始消息：topics file")):
            world.cluster.workspace.file("topics.toml", content)
            page.locator(".anomaly", has_text=words).first.wait_for()
