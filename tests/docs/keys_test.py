"""The guide on keys, pasted beside a new Broker that has its topics file."""
import pytest

from tests.docs import sandbox

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)


def test_the_keys_take_turns_as_the_guide_shows(workspace):
    tree = sandbox.enter(workspace)
    (tree / "topics.toml").write_text(sandbox.listing("docs/guides/keys.md", "toml", "accounts"))
    with sandbox.terminal("scripts/run", tree, "serving", RUSTQUEUE_TOPICS_FILE="topics.toml"):
        shown = sandbox.screen(sandbox.block("docs/guides/keys.md", "--key"), tree)
    promised = sandbox.listing("docs/guides/keys.md", "text", "acme").splitlines()
    assert [line for line in shown.splitlines() if line in promised] == promised, shown
