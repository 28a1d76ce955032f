"""A throwaway Postgres, which listens only on a socket in a private folder."""
import contextlib, os, shutil, signal, subprocess, tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path

from tests.support import ROOT
from tests.support.program import Program

USER = "queue"


def programs() -> Path:
    """The benchmarks put a newer Postgres on PATH, where Debian's never is."""
    if on_path := shutil.which("postgres"):
        return Path(on_path).resolve().parent
    for root in ROOT / "build/unpacked", Path("/"):
        if found := sorted(root.glob("usr/lib/postgresql/*/bin/postgres")):
            return found[-1].parent
    raise SystemExit("Error: there is no Postgres; `scripts/setup postgres` unpacks Debian's")


@contextlib.contextmanager
def server(folder: Path, settings: Mapping[str, str] | None = None) -> Iterator[str]:
    """Gives the folder of its socket."""
    # Postgres refuses to run as root, and another user may not be allowed into this clone. A user namespace solves both.
    libraries = f"LD_LIBRARY_PATH={ROOT}/build/unpacked/usr/lib/{os.uname().machine}-linux-gnu"
    user = ["env", libraries, *(["unshare", "--map-user=65534", "--map-group=65534"] if os.geteuid() == 0 else [])]
    data = folder / "postgres"
    subprocess.run([*user, programs() / "initdb", "--no-sync", "--auth=trust", "--username=" + USER, "--locale=C", "--encoding=UTF8", data],
                   check=True, stdout=subprocess.DEVNULL)
    flags = [f"--{name}={value}" for name, value in {"listen_addresses": "", **(settings or {})}.items()]
    with tempfile.TemporaryDirectory() as sockets, Program(folder, "postgres", [*user, programs() / "postgres", "-D", data, "-k", sockets, *flags]) as postgres:
        try:
            postgres.wait_until("is ready", lambda: "ready to accept connections" in postgres.output())
            yield sockets
        finally:
            postgres.process.send_signal(signal.SIGQUIT)  # SIGKILL would leave its children and its shared memory behind.
            postgres.wait()
