"""A real, throwaway Broker for your tests."""

import collections
import contextlib
import json
import os
import subprocess
import threading
from collections.abc import Iterable, Iterator

from ._client import Client
from ._errors import Error

__all__ = ["broker"]

_START_SECONDS = 60
_SETTINGS = {
    "RUSTQUEUE_TCP_ADDRESS": "127.0.0.1:0",
    "RUSTQUEUE_HTTP_ADDRESS": "127.0.0.1:0",
    "RUSTQUEUE_LOG_FORMAT": "json",
    "RUST_LOG": "info",
}


@contextlib.contextmanager
def broker(topics_file: str | os.PathLike[str] | None = None) -> Iterator[Client]:
    """Starts `rustqueued --dev` from the PATH on free ports, and yields a client for it.

    The Broker and its data are gone after the `with` block. `topics_file` declares Topics, Channels and their limits.
    """
    environment = os.environ | _SETTINGS
    if topics_file is not None:
        environment["RUSTQUEUE_TOPICS_FILE"] = os.path.abspath(topics_file)

    with _start(environment) as process:
        log = process.stdout or ()
        # The Broker would block on a full pipe, so the rest of its log is read and dropped.
        drain = threading.Thread(target=collections.deque, args=(log, 0), daemon=True)
        watchdog = threading.Timer(_START_SECONDS, process.kill)
        watchdog.start()
        try:
            port = _read_port(log)
            watchdog.cancel()
            drain.start()
            with Client(f"http://127.0.0.1:{port}") as client:
                yield client
        finally:
            watchdog.cancel()
            process.terminate()
            if drain.is_alive():
                drain.join()


def _start(environment: dict[str, str]) -> subprocess.Popen[bytes]:
    try:
        return subprocess.Popen(
            ["rustqueued", "--dev"],
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
    except OSError as error:
        raise Error(f"cannot start rustqueued ({error}). Check that it is on the PATH") from error


def _read_port(log: Iterable[bytes]) -> int:
    last_lines: collections.deque[bytes] = collections.deque(maxlen=10)
    for line in log:
        last_lines.append(line)
        with contextlib.suppress(ValueError, LookupError, TypeError):
            fields = json.loads(line)["fields"]
            if fields["message"] == "serving":
                return int(fields["http"])
    raise Error("rustqueued did not start:\n" + b"".join(last_lines).decode(errors="replace"))
