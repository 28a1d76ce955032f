"""An edit of a header recompiles only the sources that need it.  reach.py [HEADER]

With a header, it lists the sources that include it, directly or through other headers.
"""
import collections
import re
import sys

from tests.lint.common import cpp, text
from tests.support.report import Report

CHANNEL, CHANNEL_SOURCES_LIMIT = "core/queue/channel/channel.h", 150
ENGINE, CONFIG = "core/queue/api/engine.h", "core/config/config.h"


def include_graph() -> dict[str, list[str]]:
    """Maps each header to the files that include it directly."""
    includers = collections.defaultdict(list)
    for name in cpp():
        for header in re.findall(r'^#\s*include\s*"([^"]+)"', text(name), re.M):
            includers[header].append(name)
    return includers


def reach(includers: dict[str, list[str]], header: str) -> set[str]:
    if header not in includers:
        sys.exit(f"no file includes {header}")
    found: set[str] = set()
    waiting = [header]
    while waiting:
        fresh = set(includers.get(waiting.pop(), ())) - found
        found |= fresh
        waiting += fresh
    return found


def sources(names: set[str]) -> list[str]:
    return sorted(name for name in names if not name.endswith(".h"))


def main() -> None:
    includers = include_graph()
    if len(sys.argv) > 1:
        print(*sources(reach(includers, sys.argv[1])), sep="\n")
        return
    report = Report()
    count = len(sources(reach(includers, CHANNEL)))
    report.check(f"{CHANNEL} reaches under {CHANNEL_SOURCES_LIMIT} sources",
                 [f"it reaches {count}; `python3 -m tests.lint.reach {CHANNEL}` lists them"] if count >= CHANNEL_SOURCES_LIMIT else [])
    report.check(f"{CONFIG} does not include the Engine", [f"{ENGINE} reaches it"] if CONFIG in reach(includers, ENGINE) else [])
    report.end()


if __name__ == "__main__":
    main()
