"""What scripts read from a released rustqueuectl is still there: every JSON key with its type, and every column in its place.

This version and that of --older ask the same real API server and Brokers, in a network namespace of their own.
"""
import json, re

import pytest

from tests.ctl.world import World
from tests.upgrade.versions import nothing_lost, shape

pytestmark = pytest.mark.namespaces("--net")

READS = ("status", "brokers", "topics", "topics --backlog", "topics events", "stats", "scrub")
# Their plain output is a sentence, whose wording is no promise.
CHANGES = ("rollout pause", "rollout resume", "rollout retry", "rollout restart", "rollout rollback rustqueue:older", "rollout forward",
           "maintenance rustqueue-0 enable", "maintenance rustqueue-0 disable", "storage 200Gi")


def facts(text, output):
    """The shape of each JSON document, or each line's fields by their position."""
    if output == "json" or text.startswith("{"):
        documents = [json.loads(text)] if "\n " in text else map(json.loads, text.splitlines())
        return set().union(*map(shape, documents))
    found = set()
    for row, line in enumerate(text.splitlines()):
        for column, field in enumerate(line.split("\t")):
            values = shape(json.loads(field)) if field.startswith("{") else [re.sub(r"^\d+s$", "an age", field)]
            found |= {"line %d, field %d: %s" % (row, column, value) for value in values}
    return found


@pytest.fixture(scope="module")
def world(shared, options):
    if not options.older:
        pytest.skip("it needs --older")
    world = World(shared)
    for broker in world.brokers:
        broker.token = "admin"
        broker.create("events", "c")
        broker.post("/pub?topic=events", b"x")
    return world


@pytest.mark.parametrize("command, output", [(each, "plain") for each in READS] + [(each, "json") for each in READS + CHANGES])
def test_output(world, options, command, output):
    old, new = (world.ctl(*command.split(), "-o", output, program=program) for program in (options.older / "rustqueuectl", None))
    nothing_lost(facts(old, output), facts(new, output), "parts of the output")
