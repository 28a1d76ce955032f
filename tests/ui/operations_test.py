"""Operations and Configuration show what a real API server has, and follow it."""
import json, os

import pytest

from tests.support.ports import free_port
from tests.support.waiting import until
from tests.ui import managed
from tests.ui.managed import MERGE, OBJECTS, QUEUE, SPACE
from tests.ui.page import fact, looks_right, opened
from tests.ui.rollout import ROLLOUT

pytestmark = pytest.mark.steps

OBJECT = f"{OBJECTS}/rustqueues/{QUEUE}"


@pytest.fixture(scope="module")
def w(shared):
    if managed.missing():
        pytest.skip(managed.missing())
    return managed.World(shared)


def rows(page, title):
    return [row.locator("th, td").all_text_contents() for row in page.get_by_role("region", name=title).locator("tbody tr").all()]


def test_the_configuration_follows_the_object(browser, w, pictures):
    with opened(browser, w.url, "#configuration") as page:
        assert [fact(page, name) for name in ("Name", "Namespace", "Generation", "image")] == [QUEUE, SPACE, "1", "rustqueue:1"]
        changed = w.api.ask("PATCH", OBJECT, {"spec": {"image": "registry.example/" + "w" * 80 + ":2"}}, MERGE)
        until("the page has the change", lambda: (fact(page, "Generation"), fact(page, "image")) == ("2", changed["spec"]["image"]))
        page.get_by_role("button", name="JSON", exact=True).click()
        assert json.loads(page.locator("pre").text_content()) == changed["spec"]
        looks_right(page, pictures, "configuration")


def test_an_operation_goes_from_current_to_earlier(browser, w, pictures):
    """No rollout can run without Nodes, so the test writes the status. The API server holds it against the CRD."""
    with opened(browser, w.url, "#operations") as page:
        w.api.ask("PATCH", OBJECT + "/status", {"status": {"currentOperation": {**ROLLOUT, "phase": "WaitingForReady"}}}, MERGE)
        assert [fact(page, name) for name in ("Kind", "Phase", "Broker")] == ["Rollout", "WaitingForReady", "shop-1"]
        looks_right(page, pictures, "operation")
        done = {**ROLLOUT, "phase": "Completed", "completedAt": "2026-03-02T09:05:00Z"}
        w.api.ask("PATCH", OBJECT + "/status", {"status": {"currentOperation": None, "operationHistory": [done]}}, MERGE)
        until("it is over", lambda: [row[:3] for row in rows(page, "Earlier operations")] == [["Rollout", "completed", "shop-1"]])
        assert "None." in page.get_by_role("region", name="Current operation").inner_text()


def test_the_operator_s_conditions_and_events_are_listed(browser, w, pictures):
    def conditions():
        return sorted([each["type"], each["reason"]] for each in w.api.ask("GET", OBJECT, None)["status"].get("conditions", []))

    def reasons():
        return {event["reason"] for event in w.api.ask("GET", f"/api/v1/namespaces/{SPACE}/events", None)["items"]}

    w.workspace.run("rustqueue-operator", "--kubeconfig", os.path.join(w.api.folder, "kubeconfig"), "--namespace", SPACE,
                    "--address", "127.0.0.1:%d" % free_port())
    with opened(browser, w.url, "#operations") as page:
        until("its conditions are listed", lambda: sorted([row[0], row[2]] for row in rows(page, "Conditions")) == conditions() != [])
        until("its Events are listed", lambda: {row[0] for row in rows(page, "Events")} == reasons() != set())
        assert [page.locator("tr", has_text=name).first.locator(".cds--tag--" + colour).text_content()
                for name, colour in (("Degraded", "green"), ("CRDsCurrent", "green"), ("Upgradeable", "red"))] == ["no", "yes", "no"]
        looks_right(page, pictures, "operations")
        page.get_by_role("button", name="Only changes made here").click()
        until("they are filtered out", lambda: rows(page, "Events") == [])
        page.goto(w.url + "#configuration")
        assert fact(page, "Generation that the operator has seen") == fact(page, "Generation")
