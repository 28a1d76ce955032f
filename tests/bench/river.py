"""River, a job queue on Postgres, as a peer of workers that pull over HTTP. Its program is in river/."""
import contextlib, re, subprocess
from collections.abc import Iterator

from tests.bench import run
from tests.bench.rig import Site
from tests.support import postgres

CONCURRENCIES = (64, 500, 2000)
# Commits are durable. All else is for speed: the table fits in memory, and neither a checkpoint nor a vacuum runs beside the workers.
SETTINGS = {"fsync": "on", "synchronous_commit": "on", "shared_buffers": "1GB", "max_wal_size": "4GB", "wal_level": "minimal",
            "max_wal_senders": "0", "autovacuum": "off", "jit": "off"}


def versions() -> dict[str, str]:
    version = subprocess.check_output([postgres.programs() / "postgres", "--version"], text=True)
    return {"river": re.findall(r"riverqueue/river v([\d.]+)", (run.HERE / "river/go.mod").read_text())[0],
            "postgres": re.findall(r"\d[\d.]*", version)[0]}


def build() -> None:
    run.go_install("river", ".")


@contextlib.contextmanager
def database(site: Site | None = None) -> Iterator[str]:
    """Gives the URL of a throwaway Postgres, with its data on that site or else on the local disk."""
    with contextlib.nullcontext(site) if site else Site() as place, postgres.server(place.directory("postgres").parent, SETTINGS) as sockets:
        yield f"host={sockets} user={postgres.USER} dbname=postgres pool_max_conns=20"


def rate(url: str, workers: int, scale: float) -> float:
    jobs = round(40_000 * scale)
    return jobs / float(subprocess.check_output([run.OUT / "river", url, str(workers), str(jobs)]))
