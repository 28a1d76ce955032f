"""Times unique IDs, replacements, limits per key, typed jobs and failed jobs through each client library and the proxy.

Each feature runs beside our own calls without it, and beside the peers that have it. The servers and the loads are those of
libraries.py, but the Topics have a home, so plain publishes pay for their request IDs. The last release's library sends none.
The loads take turns, and a ratio is the median of the rounds' ratios. The exit status is 3 if a goal is missed.
"""
import argparse, contextlib, sys
from collections.abc import Collection
from typing import NamedTuple

from tests.bench import host, libraries_pages, library_rounds
from tests.bench.libraries import PEERS, Case, Servers, build_loads
from tests.bench.libraries_pages import Result
from tests.bench.rig import MISSED, show

TOPICS = """
[[topics]]
name = "jobs-*"
home = 1
unique_seconds = "1h"

[[topics]]
name = "max_running_per_key-*"
home = 1
channels = [{ name = "workers", max_running_per_key = 1 }]

[[topics]]
name = "rate_per_key-*"
home = 1
channels = [{ name = "workers", rate_per_key = "1000/s" }]
"""
EVERY_PEER = [peer for peers in PEERS.values() for peer in peers]


class Feature(NamedTuple):
    title: str
    case: Case
    plain: Case | None = None  # our own calls without the feature
    peers: Collection[str] = ()
    of_plain: float | None = None  # the goals
    of_peer: float | None = None
    of_released: float | None = None


def publishes(callers: int) -> dict[str, Feature]:
    plain = PUBLISH._replace(concurrency=callers)
    return {f"plain-{callers}": Feature(f"Publish to a Topic with a home, {callers} callers", plain, of_released=0.97),
            f"unique-{callers}": Feature(f"Publish with unique IDs, {callers} callers", plain._replace(unique=True), plain,
                                         ["bullmq", "river"], of_plain=0.8, of_peer=2)}


PUBLISH, HANDLE = Case("publish", 64, 10_000), Case("handle", 8, 2500)
FEATURES = {
    **publishes(64),
    **publishes(256),
    "replace": Feature("Replace delayed jobs, 64 callers", Case("publish", 64, 4000, replace=True), PUBLISH, ["bullmq"]),
    "running-per-key": Feature("Handle with `max_running_per_key = 1`", HANDLE._replace(keys=True, limit="max_running_per_key"), HANDLE),
    "rate-per-key": Feature("Handle with a `rate_per_key`", HANDLE._replace(keys=True, limit="rate_per_key"), HANDLE),
    "typed-publish": Feature("Publish typed jobs, 64 callers", PUBLISH._replace(typed=True), PUBLISH, EVERY_PEER),
    "typed-handle": Feature("Handle typed jobs, 8 at a time", HANDLE._replace(typed=True), HANDLE, EVERY_PEER),
    "list-failed": Feature("List failed jobs", Case("list", 64, 2000), peers=["bullmq", "asynq", "river"]),
    "retry-failed": Feature("Retry failed jobs", Case("retry", 64, 2000), peers=["bullmq", "asynq", "river"]),
}


def compare(servers: Servers, command: list[str], language: str, name: str,
            options: argparse.Namespace) -> tuple[dict[str | None, Result], bool]:
    """Returns the results by what they are compared with, which is None for a rate alone, and whether all goals are met."""
    feature = FEATURES[name]
    peers = [peer for peer in PEERS[language] if peer in feature.peers]
    loads = {system: (feature.case, system) for system in ["ours", *peers, *["released"] * bool(feature.of_released)]}
    if feature.plain:
        loads["plain"] = feature.plain, "ours"
    rounds = library_rounds.take_turns(list(loads), lambda load: servers.rate(command, *loads[load], options.scale), options.rounds)
    show(f"{language} {name}", rounds.medians())
    goals = {"plain": feature.of_plain, "released": feature.of_released, **dict.fromkeys(peers, feature.of_peer)}
    met = [library_rounds.judge(f"{language} {name}, of {other}", rounds.ours_to(other), goals[other]) for other in loads if other != "ours"]
    results: dict[str | None, Result] = {other: rounds.ours_to(other) for other in ("plain", "released") if other in loads}
    if peers:
        results["peer"] = rounds.ours_to(rounds.fastest(peers))
    return {None: rounds.ours_to("ours"), **results}, all(met)


def main() -> int:
    options, met = library_rounds.parse_options(__doc__, FEATURES, rounds=5), True
    if options.write:
        libraries_pages.filled_features({}, "")  # A missing marker should show before the rounds.
    host.end_on_signals()
    commands = build_loads()
    measured: libraries_pages.Features = {}
    for language in options.language or PEERS:
        with contextlib.ExitStack() as stack:
            servers = Servers(stack, options.programs, TOPICS)
            for name in options.cases or FEATURES:
                results, case_met = compare(servers, commands[language], language, name, options)
                met &= case_met
                for other, result in results.items():
                    measured.setdefault(FEATURES[name].title, {})[language, other] = result
    if options.write:
        libraries_pages.write(libraries_pages.filled_features(measured, library_rounds.method(options)))
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
