"""Checks the Python library against ../ahead_cases.txt."""
import collections, math, pathlib, types

from rustqueue._ahead import Ahead, Arrival
from rustqueue._receiver import Supply

now = 0
for number, line in enumerate((pathlib.Path(__file__).parent.parent / "ahead_cases.txt").read_text().splitlines(), 1):
    words, _, expected = line.partition("#")[0].partition("->")
    if not words:
        continue
    verb, *pairs = words.split()
    step = collections.defaultdict(int, {name: (float if name == "ms" else int)(value) for name, value in (pair.split("=") for pair in pairs)})
    result = None
    for _ in range(step["times"] or 1):
        match verb:
            case "worker":
                ahead = Ahead(step["slots"], step["size"])
            case "call":
                ahead.begin("call", now)
                ahead.end("call", now := now + step["ms"] / 1000)
            case "block":
                ahead.begin(object(), now)
            case "pass":
                now += step["ms"] / 1000
            case "receive":
                jobs = [types.SimpleNamespace(attempts=1 + (index < step["retried"]), body=bytes(step["bytes"])) for index in range(step["n"])]
                arrival = Arrival([(job, None) for job in jobs], Supply(step["forbids"] > 0, step["backlog"]), step["ahead"] > 0, now)
                kept, unwanted = ahead.admit(arrival, step["free"])
                ahead.add([[one] for one in kept], arrival)
                result = len(unwanted)
            case "start":
                ahead.take()
            case "count":
                result = ahead.count(step["free"], now)
            case _:
                result = len(ahead.take_overdue({"overdue": now, "stop": math.inf}[verb]))
    assert not expected or result == int(expected), f"line {number}: {line}, but it's {result}"
