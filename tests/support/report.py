"""The count that scripts/suite/run.py adds up. pytest prints it through summary.py, and linters and other tools use Report."""
import dataclasses, os, shutil, sys, traceback
from collections.abc import Callable, Iterable
from typing import NoReturn


@dataclasses.dataclass
class Report:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else "")

    def check(self, name: str, findings: Iterable[object]) -> None:
        """The check passes if there are no findings."""
        found = list(findings)
        self.passed += not found
        self.failed += bool(found)
        more = [f"... and {len(found) - 40} more"] if len(found) > 40 else []
        print(("FAIL " if found else "ok   ") + name, *found[:40], *more, sep="\n    ", flush=True)

    def run(self, name: str, function: Callable[..., object], *arguments: object) -> None:
        """The check passes unless the function raises. A figure that it returns is printed."""
        try:
            figure = function(*arguments)
        except Exception as error:
            self.check(name, [error if isinstance(error, AssertionError) else traceback.format_exc()])
        else:
            self.check(f"{name}: {figure}" if figure else name, [])

    def skip(self, why: str) -> None:
        self.skipped += 1
        print("skipped: " + why, flush=True)

    def has(self, tool: str) -> bool:
        """Without the tool, its check is skipped. In CI it fails."""
        if shutil.which(tool):
            return True
        if os.environ.get("CI"):
            self.check(tool, ["it is not installed"])
        else:
            self.skip(f"{tool} is not installed; `make check CONTAINER=1` has it")
        return False

    def end(self) -> NoReturn:
        print(self)
        sys.exit(1 if self.failed else 0)
