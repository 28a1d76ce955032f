"""One seed in a process of its own, so that a crash or a hang of the simulator belongs to exactly that seed."""
import os
import pathlib
import re
import resource
import signal
import subprocess
import tempfile
import time

MEMORY_BYTES_MAX = 4 << 30
OUTPUT_BYTES_MAX = 64 << 10
# A process that waits for ever uses no CPU time. The factor leaves room for a busy machine.
WALL_SECONDS_PER_CPU_SECOND = 20


class Trial:
    def __init__(self, program: pathlib.Path, simulation: str, options: list[str], seed: int, cpu_seconds_max: int) -> None:
        self.simulation, self.options, self.seed = simulation, options, seed
        self.cpu_seconds_max, self.stalled = cpu_seconds_max, False
        self.began = time.monotonic()
        self.deadline = self.began + WALL_SECONDS_PER_CPU_SECOND * cpu_seconds_max
        self.log = tempfile.TemporaryFile()
        self.process = subprocess.Popen([str(program), *options, "--seeds", f"{seed}..{seed}"], stdin=subprocess.DEVNULL,
                                        stdout=self.log, stderr=subprocess.STDOUT, preexec_fn=self.confine)

    def confine(self) -> None:
        """The kernel enforces these limits, also when the search itself was killed."""
        signal.pthread_sigmask(signal.SIG_SETMASK, ())
        resource.setrlimit(resource.RLIMIT_CPU, (self.cpu_seconds_max, self.cpu_seconds_max + 5))
        resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES_MAX, MEMORY_BYTES_MAX))
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))

    def ended(self) -> bool:
        if self.process.poll() is None and time.monotonic() >= self.deadline:
            self.stalled = True
            self.kill()
        return self.process.returncode is not None

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def take_output(self) -> str:
        """Its start, which has the finding, and its end, which has the last words of a crash."""
        with self.log:
            size, half = self.log.seek(0, os.SEEK_END), OUTPUT_BYTES_MAX // 2
            self.log.seek(0)
            text = self.log.read(half)
            if size > OUTPUT_BYTES_MAX:
                self.log.seek(size - half)
                text += b"\n[...]\n"
            return (text + self.log.read()).decode(errors="replace")

    def failure(self, output: str) -> str | None:
        status = self.process.returncode
        if status == 0:
            return None
        if self.stalled:
            return f"hang: no result after {self.deadline - self.began:.0f} s"
        if status == -signal.SIGXCPU:
            return f"hang: no result after {self.cpu_seconds_max} s of CPU time"
        if finding := re.search(r"^seed \d+: (?:FAILED: (.*)|(.*check failed.*))", output, re.M):
            return finding[1] or finding[2]
        return f"crash: {signal.strsignal(-status)}" if status < 0 else f"crash: exit status {status}"
