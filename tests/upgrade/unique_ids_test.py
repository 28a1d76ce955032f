"""Jobs with unique IDs, across a rollback and the next upgrade."""
import json

import pytest

from tests.cluster.unique_ids_test import ENTRY, framed
from tests.support.consumer import consume
from tests.upgrade.versions import output


def publish(server, name, body, query="", want=200):
    return server.post("/mpub?topic=jobs&binary=unique" + query, framed([(name, body)]), want=want)[1]


@pytest.mark.parametrize("ending", ["stop", "kill"])
@pytest.mark.parametrize("level", [1, 4])
def test_a_rollback_and_the_next_upgrade_lose_no_job(versions, workspace, level, ending):
    config = {"queue": {"topics_file": workspace.file("topics.toml", ENTRY.format(home=1))}}

    def start(programs):
        return workspace.broker(config, program=programs / "rustqueued", level=level).wait_healthy()
    server = start(versions.new)
    first = json.loads(publish(server, "stays", b"stays"))["ids"]
    publish(server, "moves", b"replaced")
    publish(server, "moves", b"moved", "&replace=true")
    getattr(server, ending)()
    assert "damage" not in output(versions.old / "rustqueued", "--verify", server.data)
    server = start(versions.old)
    assert server.post("/mpub?topic=jobs&binary=unique", framed([("new", b"refused")]), want=None)[0] in (400, 413)
    server.publish("jobs", ["rolled back"])
    getattr(server, ending)()
    server = start(versions.new)
    assert json.loads(publish(server, "stays", b"again")) == {"count": 1, "ids": first, "duplicates": [0]}
    left = consume(server.tcp, "jobs", "c", server.channel("jobs", "c")["depth"])
    assert sorted(message.body for message in left) == [b"moved", b"rolled back", b"stays"]
