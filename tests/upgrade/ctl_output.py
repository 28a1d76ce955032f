#!/usr/bin/env python3
"""What scripts read from a released rustqueuectl is still there: every JSON key with its type, and every column in its place.

    ctl_output.py RELEASED_RUSTQUEUECTL [--programs build/dev/bin]

Both versions ask the same real API server and Brokers, in a network namespace of their own.
"""
import argparse, importlib.util, json, pathlib, re, sys, tempfile

from versions import ROOT, need, nothing_lost, shape

spec = importlib.util.spec_from_file_location("ctl", ROOT / "tests" / "ctl" / "kubernetes.py")
ctl = importlib.util.module_from_spec(spec)
spec.loader.exec_module(ctl)

COMMANDS = ("status", "brokers", "topics", "topics --backlog", "topics events", "stats", "scrub", "rollout pause", "rollout resume", "rollout retry", "rollout restart",
            "rollout rollback rustqueue:older", "rollout forward", "maintenance rustqueue-0 enable", "maintenance rustqueue-0 disable", "storage 200Gi")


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


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("released", type=pathlib.Path)
    parser.add_argument("--programs", type=pathlib.Path, default=ROOT / "build" / "dev" / "bin")
    args = parser.parse_args()
    ctl.enter_own_network()
    results = []
    with tempfile.TemporaryDirectory(prefix="rustqueue-upgrade-") as folder:
        world = ctl.World(args.programs, folder)
        try:
            world.begin()
            for number in ctl.BROKERS:
                for path in ("/topic/create?topic=events", "/channel/create?topic=events&channel=c", "/pub?topic=events"):
                    need(ctl.request(ctl.address(number) + ":4151", "POST", path, b"x", {"Authorization": "Bearer admin"})[0] == 200, path)
            for command in COMMANDS:
                for output in ("plain", "json"):
                    try:
                        old, new = (facts(world.ctl(*command.split(), "-o", output, program=program), output) for program in (args.released.resolve(), None))
                        nothing_lost(old, new, "parts of the output")
                        print("ok   %s -o %s" % (command, output), flush=True)
                        results.append(True)
                    except (AssertionError, ctl.check.Mismatch) as error:
                        print("FAIL %s -o %s: %s" % (command, output, error), flush=True)
                        results.append(False)
        finally:
            world.end()
    print("%d passed, %d failed" % (results.count(True), results.count(False)))
    return not all(results)


if __name__ == "__main__":
    sys.exit(main())
