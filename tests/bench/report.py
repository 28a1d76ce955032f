"""Measures and writes the servers' figures in docs/performance.md, and its chart. It needs root and about an hour.

Each part is saved as it ends, in a folder under build/bench/report that belongs to the measured program. The same command resumes
an interrupted run, and repeats the parts that failed. The exit status is 1 if a part is missing or the Broker lost a message, and
3 if a goal is missed.
"""
import argparse, hashlib, os, re, shutil, signal, subprocess, sys, time, traceback
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from tests.bench import host, life, outage, peer_servers, report_pages, report_parts, rig, river, run
from tests.bench.report_parts import FULL, PEERS, SHORT, Outcome, Sizes
from tests.bench.report_results import Results, save
from tests.support import ROOT

PART_SECONDS, LIFE_SECONDS = 240, 1200  # These only end what hangs.


def checked_out() -> str:
    def git(*arguments: str) -> str:
        return subprocess.run(["git", *arguments], cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    return git("rev-parse", "--short=8", "HEAD") + (" with changes" if git("status", "--porcelain", "core", "io", "services") else "")


def versions() -> dict[str, str]:
    sources = {"rustqueued": ("version.txt", ""), "nsqd": ("tests/bench/nsqd/go.mod", "nsqio/nsq v"),
               "nats-always": ("tests/bench/nats-server/go.mod", "nats-server/v2 v"),
               "beanstalkd-always": ("build/unpacked/control/beanstalkd", r"\nVersion: ")}
    found = {name: re.findall(before + r"([\d.]+)", (ROOT / file).read_text())[0] for name, (file, before) in sources.items()}
    return found | river.versions() | {"rabbitmq-quorum": peer_servers.version("rabbitmq-server"),
                                       "redis-always": peer_servers.version("redis-server")}


def folder_of(program: Path, short: bool) -> Path:
    return run.OUT / "report" / (hashlib.sha256(program.read_bytes()).hexdigest()[:12] + ("-short" if short else ""))


def begin(folder: Path, program: Path, sizes: Sizes, commit: str) -> None:
    """The run measures copies of the programs, which no build can replace."""
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copy(program, folder / "rustqueued")
    for name in "rustqueue-discovery", "rustqueue-proxy":
        shutil.copy(program.with_name(name), folder)
    known = report_parts.servers(program)
    save(folder / "run.json", {"commit": commit, "machine": run.machine(run.OUT), "short": sizes == SHORT, **sizes._asdict(),
                               "versions": versions(), "fsync": [name for name in PEERS if known[name].promise == peer_servers.SYNCED],
                               "parts": list(report_parts.parts(program, sizes))})


def guarded(name: str, part: Callable[[], Outcome]) -> Callable[[], Outcome]:
    def hangs(*_: object) -> None:
        raise AssertionError(f"{name} does not end")

    def alone_and_bounded() -> Outcome:
        os.sync()  # What the last server left unsynced must not delay this one.
        signal.signal(signal.SIGALRM, hangs)
        signal.alarm(LIFE_SECONDS if name.startswith(("life", "outage", "delays")) else PART_SECONDS)
        try:
            return part()
        finally:
            signal.alarm(0)
    return alone_and_bounded


def interrupted(error: BaseException | None) -> bool:
    """A signal exits with a number, and a failed benchmark with a text. The clean-up after a signal may fail as well."""
    return error is not None and (isinstance(error, SystemExit) and isinstance(error.code, int) or interrupted(error.__context__))


def measure(folder: Path, parts: Mapping[str, Callable[[], Outcome]]) -> None:
    for name, part in parts.items():
        if (path := folder / f"{name}.json").exists():
            continue
        print(f"== {time.strftime('%T')} {name}")
        began = time.monotonic()
        try:
            figures, goals = part()
        except (Exception, SystemExit) as error:
            if interrupted(error):
                raise
            print(f"FAIL {name}\n{traceback.format_exc()}")
            continue
        save(path, {"figures": figures, "missed": [str(goal) for goal in goals if not goal.met], "seconds": time.monotonic() - began,
                    "load average": os.getloadavg()[0]})
        rig.show(name, figures)
        for goal in goals:
            print(goal)


def verdict(results: Results) -> int | str:
    """Goals mean nothing at the sizes of a short run."""
    missed = [] if results.run["short"] else [goal for part in results.parts.values() for goal in part["missed"]]
    for goal in missed:
        print(goal)
    if results.value("life-rustqueued", life.MISSING) > 0 or any(results.value(f"outage-{name}", outage.MISSING) > 0
                                                                 for name in ("rustqueued", "letters")):
        return "Error: rustqueued did not deliver every acknowledged message"
    if results.missing:
        return f"Error: these parts have no results, and another run will measure them: {', '.join(results.missing)}"
    return rig.MISSED if missed else 0


def arguments(argv: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    names = list(report_parts.parts(Path(), FULL))
    groups = ", ".join(dict.fromkeys(name.partition("-")[0] for name in names))
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"only the parts whose names begin like this: {groups}")
    parser.add_argument("--server", type=rig.program, help="the rustqueued to measure; with this option, scripts/bench builds none")
    parser.add_argument("--commit", help="that --server was built from (the one checked out)")
    parser.add_argument("--short", action="store_true", help="tiny sizes; the pages are written beside the results")
    parser.add_argument("--render", type=Path, metavar="FOLDER", help="measure nothing, and write the pages from these results")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_intermixed_args(argv)
    for part in args.parts:
        if not any(name.startswith(part) for name in names):
            parser.error(f"there is no part {part}; the parts are {groups}")
    if args.render and not (args.render / "run.json").is_file():
        parser.error(f"{args.render} has no run.json; results are in the folders under {run.OUT / 'report'}")
    return args


def main() -> None:
    args = arguments(sys.argv[1:])
    if not (folder := args.render):
        program, sizes = args.server or ROOT / "build/release/bin/rustqueued", SHORT if args.short else FULL
        host.refuse_memory(run.OUT)
        rig.enter(args, lambda: report_parts.build(program))
        folder = folder_of(program, args.short)
        print(f"The results are in {folder}")
        if not (folder / "run.json").exists():
            begin(folder, program, sizes, args.commit or checked_out())
        measure(folder, {name: guarded(name, part) for name, part in report_parts.parts(folder / "rustqueued", sizes).items()
                         if name.startswith(tuple(args.parts) or "")})
    results = Results(folder)
    report_pages.write(results, folder if results.run["short"] else ROOT)
    sys.exit(verdict(results))


if __name__ == "__main__":
    main()
