"""The search finds a job by its ID alone, or by its Topic and its unique ID."""
import urllib.parse

from tests.support.waiting import until
from tests.support.web import exchange, get
from tests.ui.failed import BODY, World, panel_of, shown_ids
from tests.ui.page import WIDE, english, fact, findings, opened

TOPICS = """[[topics]]
name = "emails"
home = 2
unique_seconds = "2h"
schedule = "0 0 29 2 * Europe/Berlin"
channels = ["sender"]
"""
ODD_ID = ' <img src=x onerror="alert(1)"><b>Zoë\'s</b> a+b & #7?%41'


def search(page, typed, shown):
    page.get_by_role("textbox", name="Job ID").fill(typed)
    page.keyboard.press("Enter")
    page.locator("main").get_by_text(shown).wait_for()


def test_an_id_leads_to_its_states_and_its_dead_letter(browser, workspace):
    world = World(workspace)
    world.cluster.create("emails", "audit")
    world.cluster.create("orders", "billing")
    other, job = (world.fail(1, b"timed out") for _ in range(2))
    with opened(browser, world.url, "#topics?topic=orders", 400) as page:
        search(page, "7", "16 hexadecimal digits")
        search(page, f" {job.upper()}", "rejected by its worker")
        shared = page.url
        assert shared == f"{world.url}#find?id={job}" and "orders" not in page.inner_text("main")
        assert "Waiting" in page.locator("dt", has_text="Channel audit").locator("+ dd").inner_text()
        assert BODY not in page.content() and findings(page) == [] and page.evaluate(WIDE) <= 0
        page.get_by_role("link", name="Open the failed job").click()
        until("only its dead letter is listed", lambda: shown_ids(panel_of(page)) == [job])

        page.goto(shared)
        world.cluster.ctl("cancel", "emails", "audit", "--id", other)
        search(page, other, "Cancelled")
        search(page, job[:4] + "f" * 12, "No Broker has given out this ID.")
    with opened(browser, world.url, "#find?id=" + job, choices={"language": "zh"}, quiet=False) as page:
        page.get_by_role("link", name="emails").wait_for()
        world.brokers[1].kill()
        page.reload()
        page.locator("main").get_by_text("查询时间").wait_for()  # "Looked up at" comes with the result.
        page.locator("main").get_by_text("Broker").first.wait_for()
        assert page.get_by_role("link", name="emails").count() == 0
    assert get(world.console.address, "/api/v1/find?id=" + job)["result"] == "broker_down"
    assert BODY.encode() not in world.wire()


def test_a_unique_id_leads_to_its_job_and_stays_text(browser, workspace, pictures):
    def search_unique(topic, unique_id, shown):
        page.get_by_role("textbox", name="Topic").fill(topic)
        page.get_by_role("textbox", name="Unique ID").fill(unique_id)
        page.get_by_role("button", name="Find by unique ID").click()
        page.locator("main").get_by_text(shown).wait_for()

    world = World(workspace, config={"topics_file": workspace.file("topics.toml", TOPICS)})
    home, target = world.brokers[1], "/pub?topic=emails&defer=600000&unique_id=" + urllib.parse.quote(ODD_ID, safe="")
    job = exchange(home.address, "POST", target, BODY.encode())[2]["X-RustQueue-Message-Id"]
    with opened(browser, world.url, "#topics?topic=emails", 400) as page:
        assert (fact(page, "Schedule"), fact(page, "Time zone")) == ("0 0 29 2 * Europe/Berlin", "Europe/Berlin")
        assert fact(page, "Unique IDs") == "Taken until their jobs are finished, and for at least 2 hr"
        page.get_by_role("textbox", name="Unique ID").fill(ODD_ID)
        page.keyboard.press("Enter")
        assert fact(page, "Job ID").startswith(job) and fact(page, "Topic") == "emails" and fact(page, "Channel sender").startswith("Deferred")
        assert page.locator("main h2").text_content() == ODD_ID and page.locator("main img, main b").count() == 0
        assert BODY not in page.content() and findings(page) == [] and page.evaluate(WIDE) <= 0
        if pictures:
            page.screenshot(path=f"{pictures}/unique-id.png")
        shared = page.url.removeprefix(world.url)

        search_unique("emails", ODD_ID.strip(), "No job of this Topic has this unique ID.")
        search_unique("orders", ODD_ID, "This Topic takes no unique IDs.")
        search_unique("", ODD_ID, "Enter the name of the job's Topic.")
        search_unique("emails", "é" * 65, "A unique ID has 1 to 128 bytes")
        search_unique("emails", "W" * 128, "No job of this Topic has this unique ID.")
        assert page.evaluate(WIDE) <= 0
        home.kill()
        search_unique("emails", ODD_ID, "may be on a Broker that is down")
        home.start().wait_ready()
    with opened(browser, world.url, shared, choices={"language": "zh"}) as page:
        page.get_by_role("link", name="emails").wait_for()
        assert fact(page, "任务 ID").startswith(job) and english(page, "main h2, code, kbd") == []
        assert page.get_by_role("textbox", name="唯一 ID").input_value() == ODD_ID


def test_among_a_thousand_topics_only_the_right_one_is_named(workspace):
    world = World(workspace)
    broker = world.brokers[0]
    ids = [exchange(broker.address, "POST", f"/pub?topic=t{number}", b"x")[2]["X-RustQueue-Message-Id"] for number in range(1000)]
    finished = world.publish(0)
    assert world.work() == [1, 0, 0]

    def found(job):
        return [each["message"] for each in get(world.console.address, "/api/v1/find?id=" + job)["found"]]
    assert [message["topic"] for number in (0, 500, 999) for message in found(ids[number])] == ["t0", "t500", "t999"]
    assert [(message["topic"], message["channels"][0]["state"]) for message in found(finished)] == [("emails", "finished")]
    broker.post("/topic/delete?topic=t500")
    assert found(ids[500]) == []
    lacking = get(world.console.address, f"/api/v1/find?topic=t500&id={ids[500]}")
    assert (lacking["result"], lacking["errors"]) == ("no_topic", [])
