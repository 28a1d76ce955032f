"""River, a job queue on Postgres, as a peer of workers that pull over HTTP. Its program is in river/."""
import contextlib, os, re, signal, subprocess, tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.bench import run
from tests.bench.rig import Site
from tests.support.program import Program

CONCURRENCIES = (64, 500, 2000)
# Commits are durable. All else is for speed: the table fits in memory, and neither a checkpoint nor a vacuum runs beside the workers.
SETTINGS = {"fsync": "on", "synchronous_commit": "on", "shared_buffers": "1GB", "max_wal_size": "4GB", "wal_level": "minimal",
            "max_wal_senders": "0", "autovacuum": "off", "jit": "off", "listen_addresses": ""}


def postgres_programs() -> Path:
    """scripts/bench unpacks Postgres, unless the machine has it installed."""
    for root in run.ROOT / "build/unpacked", Path("/"):
        if found := sorted(root.glob("usr/lib/postgresql/*/bin/postgres")):
            return found[-1].parent
    raise SystemExit("Error: there is no Postgres; `scripts/bench pull` unpacks Debian's")


def versions() -> dict[str, str]:
    postgres = subprocess.check_output([postgres_programs() / "postgres", "--version"], text=True)
    return {"river": re.findall(r"riverqueue/river v([\d.]+)", (run.HERE / "river/go.mod").read_text())[0],
            "postgres": re.findall(r"\d[\d.]*", postgres)[0]}


def build() -> None:
    run.go_install("river", ".", program=str(run.ROOT / "k8s/cluster/go"))  # Debian's Go is too old for River.


@contextlib.contextmanager
def database() -> Iterator[str]:
    """Gives the URL of a throwaway Postgres on the local disk, which listens only on a socket in a private folder."""
    # Postgres refuses to run as root, and another user may not be allowed into this clone. A user namespace solves both.
    user = ["unshare", "--map-user=65534", "--map-group=65534"] if os.geteuid() == 0 else []
    programs = postgres_programs()
    with Site() as site, tempfile.TemporaryDirectory() as sockets:
        data = site.directory("postgres")
        run.run([*user, programs / "initdb", "--no-sync", "--auth=trust", "--username=bench", "--locale=C", "--encoding=UTF8", data])
        flags = [f"--{name}={value}" for name, value in SETTINGS.items()]
        with Program(site.workspace.folder, "postgres", [*user, programs / "postgres", "-D", data, "-k", sockets, *flags]) as server:
            try:
                server.wait_until("is ready", lambda: "ready to accept connections" in server.output())
                yield f"host={sockets} user=bench dbname=postgres pool_max_conns=20"
            finally:
                server.process.send_signal(signal.SIGQUIT)  # SIGKILL would leave its children and its shared memory behind.
                server.wait()


def rate(url: str, workers: int, scale: float) -> float:
    jobs = round(40_000 * scale)
    return jobs / float(subprocess.check_output([run.OUT / "river", url, str(workers), str(jobs)]))
