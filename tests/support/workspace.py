"""The owner of everything that a test creates."""
import contextlib, shutil, subprocess, tempfile
from pathlib import Path
from typing import Any

from tests.support.broker import Broker, Config
from tests.support.program import Program, Word


class Workspace(contextlib.ExitStack):
    """A temporary folder and an exit stack. At its end the processes are killed, newest first, and the folder is removed."""

    def __init__(self, programs: Word, folder: Path | None = None) -> None:
        """A folder that is given stays its owner's to remove."""
        super().__init__()
        self.programs, self.folder = Path(programs).absolute(), folder or Path(tempfile.mkdtemp(prefix="rustqueue-"))
        self.keep = False
        if not folder:
            self.callback(self._remove)

    def _remove(self) -> None:
        if self.keep:
            print(f"kept: {self.folder}")
        else:
            shutil.rmtree(self.folder, ignore_errors=True)

    def part(self, name: str) -> "Workspace":
        """A workspace in a subfolder, for a second cluster or for processes that end earlier."""
        (self.folder / name).mkdir()
        return self.enter_context(Workspace(self.programs, self.folder / name))

    def file(self, name: str, text: str) -> str:
        """Writes a file and returns its path."""
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return str(path)

    def run(self, program: Word, *flags: Word, name: str = "", stdin: int | None = None) -> Program:
        """Starts one of the programs under test, or any other by its absolute path."""
        return self.enter_context(Program(self.folder, name or Path(program).name, [self.programs / program, *flags], stdin))

    def broker(self, config: Config | None = None, *, data: Word = "data", program: Word = "rustqueued",
               **options: Any) -> Broker:
        """Starts a Broker, and does not wait for it. The options are those of Broker."""
        return self.enter_context(Broker(self.programs / program, self.folder / data, config, **options))

    def piped(self, *argv: Word, **options: Any) -> subprocess.Popen[str]:
        """Starts a command whose standard output the test reads. The options are those of Popen."""
        options.setdefault("stdin", subprocess.DEVNULL)
        process = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True, **options)
        self.callback(process.wait)
        self.callback(process.kill)
        return process
