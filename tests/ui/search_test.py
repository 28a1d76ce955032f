"""Finding a message by its id on a Topic's page."""
from typing import Any

from tests.support.web import exchange
from tests.support.workspace import Workspace
from tests.ui.diagnoses import World
from tests.ui.page import findings, opened


def test_a_message_is_found_without_its_body(browser: Any, workspace: Workspace) -> None:
    world = World(workspace)
    world.cluster.create("orders", "billing", "shipping")
    broker = world.cluster.brokers[1]
    first = exchange(broker.address, "POST", "/pub?topic=orders&defer=3600000", b"private")[2]["X-RustQueue-Message-Id"]
    world.cluster.ctl("dead-letters", "move", "orders", "billing", first, "--yes")

    def search(language: str, *steps: tuple[str, str]) -> None:
        with opened(browser, world.url, "#topics?topic=orders", choices={"language": language}) as page:
            panel = page.get_by_role("region", name="Find a message" if language == "en" else "查找消息")
            for typed, shown in steps:
                panel.get_by_role("textbox").fill(typed)
                panel.get_by_role("button").click()
                panel.get_by_text(shown).wait_for()
            assert "private" not in page.content() and findings(page) == []

    search("en", ("7", "16 hexadecimal digits"), ("0002" + "f" * 12, "no message with this ID"), (f" {first.upper()}", "moved by an administrator"))
    search("zh", (first, "已延迟"))
    world.cluster.ctl("cancel", "orders", "shipping", "--id", first)
    search("en", (first, "Cancelled"))
    broker.kill()
    search("en", (first, "a Broker that is down"))
