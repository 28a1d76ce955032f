"""Divides the gate into jobs for separate machines, and prints them as the matrix of .github/workflows/gate.yaml.

    python3 scripts/suite/jobs.py EVENT     the suite for the event pull_request, and the whole gate for any other
"""
import json
import sys
from collections.abc import Mapping, Sequence

import stages
from stages import Stage

# These stages share a job, because they need the same builds. Every other stage gets a job of its own.
SHARED = {
    "suite": (*(stage.name for stage in stages.SUITE), "as-nsqd", "screenshots", "workflows"),
    "long": ("kubernetes", "ui-long", "compat-long", "cluster-load", "library-install", "dashboard", "bench", "release", "plants-all"),
    "load": ("soak", "sick-broker", "volume-long", "applications-long", "oncall-scale", "migration-scale", "pull-long",
             "https-storm", "unique-ids-full"),
    "releases": ("gaps-full", "channel-cuts", "producers", "upgrade", "library-trials"),
    "simulator": ("sim-long", "hashes"),
    "assets": ("install", "package", "harmless"),
}


def jobs_of(chosen: Sequence[Stage], shared: Mapping[str, Sequence[str]]) -> dict[str, list[str]]:
    """The stages of each job. Jobs share no files, so a job also runs the stages that its own come after."""
    known = {stage.name: stage for stage in chosen}

    def with_earlier(name: str) -> set[str]:
        return {name}.union(*(with_earlier(each) for each in known[name].after if each in known))

    job_of = {name: job for job, names in shared.items() for name in names}
    awaited = {name for stage in chosen for name in stage.after}
    jobs: dict[str, set[str]] = {}
    for name in known:
        if name in job_of or name not in awaited:
            jobs.setdefault(job_of.get(name, name), set()).update(with_earlier(name))
    return {job: [name for name in known if name in names] for job, names in jobs.items()}


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    chosen = stages.SUITE if sys.argv[1] == "pull_request" else stages.SUITE + stages.GATE
    print(json.dumps([{"name": job, "stages": " ".join(names)} for job, names in jobs_of(chosen, SHARED).items()]))


if __name__ == "__main__":
    main()
