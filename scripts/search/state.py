"""What a search keeps between its runs: which seeds it has tried, and one file for each seed that failed."""
import contextlib
import dataclasses
import fcntl
import json
import os
import pathlib
import secrets
from collections.abc import Iterator


class SearchError(Exception):
    """The search cannot go on. It says nothing about a seed."""


@dataclasses.dataclass
class Progress:
    """One simulation has tried every seed from `first` up to `next`, except the unfinished ones."""

    first: int
    next: int
    unfinished: list[int] = dataclasses.field(default_factory=list)

    @property
    def tried(self) -> int:
        return self.next - self.first - len(self.unfinished)


def fresh_seed() -> int:
    """Above the seeds that commits derive, and far from those of any other search."""
    return (1 << 48) + secrets.randbelow(1 << 52)


def replace(path: pathlib.Path, text: str) -> None:
    temporary = path.with_suffix(".tmp")
    with temporary.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    temporary.replace(path)


class State:
    """A seed is saved as unfinished before it starts, and stays so until its result is saved. A kill at any moment loses none."""

    def __init__(self, folder: pathlib.Path, first_seed: int | None) -> None:
        self.path, self.failures = folder / "progress.json", folder / "failures"
        self.first_seed = fresh_seed() if first_seed is None else first_seed
        self.failures.mkdir(exist_ok=True)
        try:
            saved = json.loads(self.path.read_text()) if self.path.exists() else {}
            self.progress = {name: Progress(int(at["first"]), int(at["next"]), [int(seed) for seed in at["unfinished"]])
                             for name, at in saved.items()}
        except (ValueError, TypeError, KeyError, AttributeError) as error:
            raise SearchError(f"{self.path} is damaged ({error!r}); remove it to go on with other seeds") from error
        self.interrupted = {name: list(at.unfinished) for name, at in self.progress.items()}

    def begin(self, simulation: str) -> int:
        if self.interrupted.get(simulation):
            return self.interrupted[simulation].pop(0)
        progress = self.progress.setdefault(simulation, Progress(self.first_seed, self.first_seed))
        seed = progress.next
        progress.next += 1
        progress.unfinished.append(seed)
        self.save()
        return seed

    def record_failure(self, simulation: str, seed: int, report: str) -> pathlib.Path:
        path = self.failures / f"{simulation}-{seed}.txt"
        replace(path, report)
        return path

    def finish(self, simulation: str, seed: int) -> None:
        self.progress[simulation].unfinished.remove(seed)
        self.save()

    def save(self) -> None:
        replace(self.path, json.dumps({name: dataclasses.asdict(at) for name, at in self.progress.items()}, indent=1) + "\n")


@contextlib.contextmanager
def locked(folder: pathlib.Path) -> Iterator[None]:
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise SearchError(f"another search uses {folder}; name another folder with --state") from error
        yield
