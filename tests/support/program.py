"""A child process with its output in a file."""
import os, subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Self

from tests.support.waiting import STOP_SECONDS, need, until

Word = str | Path


class Program:
    """It starts at once, in `directory`, and logs to NAME.log there. As a context manager it is killed at the end of the
    block."""

    def __init__(self, directory: Word, name: str, argv: Sequence[Word], stdin: int | None = None,
                 env: Mapping[str, str] | None = None, wrapper: Sequence[Word] = ()) -> None:
        self.directory, self.name, self.argv, self.stdin, self.env = Path(directory), name, list(argv), stdin, dict(env or {})
        self.log, self.starts = self.directory / f"{name}.log", 0
        self.start(wrapper)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self, wrapper: Sequence[Word] = ()) -> Self:
        """Starts it again after it has ended, with a new log. `wrapper` is a command that executes its arguments."""
        if self.starts:
            need(self.process.poll() is not None, f"{self.name} still runs")
            self.log.rename(self.log.with_suffix(f".{self.starts}.log"))
        self.starts += 1
        with self.log.open("wb") as log:
            self.process: subprocess.Popen[bytes] = subprocess.Popen(
                [*wrapper, *self.argv], cwd=self.directory, env=os.environ | self.env, stdin=self.stdin or subprocess.DEVNULL,
                stdout=log, stderr=log)
        return self

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def tail(self) -> str:
        return " | ".join([line for line in self.output().splitlines() if line.strip()][-3:])[-400:]

    def wait_until(self, what: str, holds: Callable[[], object]) -> Self:
        """Fails at once if the process ends first."""
        def look() -> object:
            if self.process.poll() is not None:
                raise AssertionError(f"{self.name} ended with status {self.process.returncode}: {self.tail()}")
            return holds()
        until(f"{self.name} {what}", look)
        return self

    def wait(self, seconds: float = STOP_SECONDS) -> int:
        """Returns the exit status."""
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"{self.name} did not end within {seconds} s: {self.tail()}") from None

    def terminate(self) -> int:
        self.process.terminate()
        return self.wait()

    def stop(self) -> None:
        """SIGTERM must end it with status 0."""
        status = self.terminate()
        need(status == 0, f"{self.name} ended with status {status} after SIGTERM: {self.tail()}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def proc(self, name: str) -> str:
        return Path(f"/proc/{self.process.pid}/{name}").read_text()

    def peak_bytes(self) -> int:
        return 1024 * int(self.proc("status").split("VmHWM:")[1].split()[0])

    def written_bytes(self) -> int:
        return int(self.proc("io").split("wchar:")[1].split()[0])

    def cpu_seconds(self) -> float:
        return sum(map(int, self.proc("stat").rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")
