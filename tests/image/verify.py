"""The Dockerfile, compose.yaml and the systemd unit without an engine: linters, the packages, and what users of both rely on (paths, ports, user, health check).

    python3 -m tests.image.verify [--program build/dev/bin/rustqueued]

The linter and a YAML reader come from PyPI into build/image/venv. One line per check, a last line `N passed, N failed`.
"""
import argparse, json, os, pathlib, platform, re, shutil, subprocess, sys, tomllib

from tests.image import dockerfile
from tests.support import ROOT, modules
from tests.support.report import Report
from tests.support.waiting import need

HERE = pathlib.Path(__file__).resolve().parent

VENV = ROOT / "build" / "image" / "venv"
DEVELOPMENT_DISK_LIMITS = {"RUSTQUEUE_DISK_HIGH_WATERMARK_PERCENT": "100", "RUSTQUEUE_DISK_LOW_WATERMARK_PERCENT": "99", "RUSTQUEUE_MIN_FREE_BYTES": "67108864"}


def lint(_):
    done = subprocess.run([str(VENV / "bin" / "hadolint"), "--failure-threshold", "style", str(ROOT / "Dockerfile"), str(ROOT / "k8s" / "images" / "Dockerfile"),
                           str(ROOT / "packaging" / "toolchain.Dockerfile")],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    need(done.returncode == 0, done.stdout)


def runtime_packages(args):
    """Every shared library that a program of the last stage is linked with comes from a package that it names, or that is always there."""
    copied = [word for name, argument in dockerfile.stages()[-1][2] if name == "COPY" for word in argument.split()]
    beside = [pathlib.Path(args.program).parent / pathlib.Path(word).name for word in copied if word.startswith("/src/build/release/bin/")]
    need(pathlib.Path(args.program) in beside, "%s is not in the image" % args.program)
    linked = subprocess.run(["ldd", *(str(path) for path in beside if path.exists())], stdout=subprocess.PIPE, text=True, check=True,
                            env={**os.environ, "LD_LIBRARY_PATH": f"/lib/{platform.machine()}-linux-gnu"}).stdout
    named, always = set(dockerfile.packages(dockerfile.stages()[-1][2])), {"libc6"}
    for library in re.findall(r"=> (/\S+)", linked):
        if "/lib/rustqueue/" in library:
            need("/src/build/release/lib" in copied, f"{library} is not in the image")
            continue
        owner = None
        for path in (library, "/usr" + library, str(pathlib.Path(library).resolve())):
            found = subprocess.run(["dpkg", "-S", path], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True).stdout
            if found:
                owner = found.split(":")[0]
                break
        need(owner in named | always, "%s comes from %s, which the image does not install" % (library, owner))


def image(_):
    last = dict(dockerfile.stages()[-1][2])
    need(dockerfile.words(last["ENTRYPOINT"]) == ["/usr/local/bin/rustqueued"], "ENTRYPOINT")
    need(dockerfile.words(last["CMD"]) == ["--config", "/etc/rustqueue/rustqueue.toml"], "CMD")
    need(last["USER"] == "65532:65532", "USER")
    need(last["ENV"] == "RUSTQUEUE_LISTEN_EVERYWHERE=true", "ENV")
    need(last["EXPOSE"].split() == ["4150", "4151", "4161", "4180"], "EXPOSE")
    need("curl" in dockerfile.packages(dockerfile.stages()[-1][2]), "curl")


def compose_file():
    modules.environment(VENV, HERE / "requirements.txt")
    script = "import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))"
    text = subprocess.run([str(VENV / "bin" / "python"), "-c", script, str(ROOT / "compose.yaml")], stdout=subprocess.PIPE, check=True).stdout
    return json.loads(text)


def compose(_):
    """What people rely on who start it with `docker compose up`, key by key."""
    document = compose_file()
    service = document["services"]["rustqueue"]
    wanted = {
        "image": "rustqueue:dev", "build": ".", "command": ["--config", "/etc/rustqueue/rustqueue.toml"],
        "ports": ["${RUSTQUEUE_BIND:-127.0.0.1}:4150:4150", "${RUSTQUEUE_BIND:-127.0.0.1}:4151:4151"],
        "volumes": ["rustqueue-data:/data", "./rustqueued.example.toml:/etc/rustqueue/rustqueue.toml:ro"],
        "environment": {"RUST_LOG": "${RUST_LOG:-info}", **DEVELOPMENT_DISK_LIMITS,
                        "RUSTQUEUE_QUEUE_HTTP_CONSUMERS": "${RUSTQUEUE_QUEUE_HTTP_CONSUMERS:-true}",
                        "RUSTQUEUE_SECURITY_OPEN_BODIES": "${RUSTQUEUE_SECURITY_OPEN_BODIES:-false}"},
        "restart": "unless-stopped", "read_only": True,
        "healthcheck": {"test": ["CMD", "curl", "-fsS", "http://127.0.0.1:4151/v1/health"], "interval": "2s", "timeout": "1s", "retries": 20},
    }
    for key, value in wanted.items():
        need(service.get(key) == value, "%s: %s" % (key, service.get(key)))
    need(document["services"]["console"]["ports"] == ["127.0.0.1:4180:4180"], "the Console is not on loopback alone")
    for port in (port for one in document["services"].values() for port in one["ports"]):
        need(port.startswith(("127.0.0.1:", "${RUSTQUEUE_BIND:-127.0.0.1}:")), "%s is open to other machines by default" % port)
    need("rustqueue-data" in document["volumes"], "volumes")
    cluster = {name: one for name, one in document["services"].items() if "proxy" in one.get("profiles", [])}
    both = [one for one in document["services"].values() if "cluster" in one.get("profiles", ["cluster"])]
    for started in (both, cluster.values()):
        ports = [port.split(":")[-2] for one in started for port in one.get("ports", [])]
        need(len(set(ports)) == len(ports), "services that start together share a port: %s" % ports)
    for name in ("broker-1", "broker-2", "broker-3"):
        need(DEVELOPMENT_DISK_LIMITS.items() <= cluster[name]["environment"].items(), "%s has production disk limits" % name)
    discoveries = [name for name, one in cluster.items() if one.get("entrypoint") == ["/usr/local/bin/rustqueue-discovery"]]
    need(len(discoveries) == 2 and sorted(cluster["proxy"]["depends_on"]) == sorted(discoveries), "discoveries: %s" % discoveries)
    need(cluster["proxy"]["command"] == ["--discovery-urls", ",".join("http://%s:4161" % name for name in discoveries)], "the proxy's discoveries")
    for name in ("broker-1", "broker-2", "broker-3"):
        need(cluster[name]["environment"]["RUSTQUEUE_BROKER_DISCOVERY_URLS"] == cluster["proxy"]["command"][1], "%s does not follow discovery" % name)
    published = ["%s %s" % (one["environment"]["RUSTQUEUE_BROADCAST_ADDRESS"], one["ports"][0].removesuffix(":4150"))
                 for name, one in cluster.items() if name.startswith("broker-")]
    for name in discoveries:
        source, target, _ = cluster[name]["volumes"][0].split(":")
        need(cluster[name]["environment"]["RUSTQUEUE_DISCOVERY_EXTERNAL_BROKERS_FILE"] == target, "%s does not read %s" % (name, target))
        need((ROOT / source).read_text().splitlines()[1:] == published, "%s lacks the ports that the Brokers publish" % source)
    with open(ROOT / "rustqueued.example.toml", "rb") as f:
        need(tomllib.load(f)["storage"]["data_path"] == "/data", "the example's data_path is not the volume")


def context(_):
    """What builds and programs leave in the tree goes into no image."""
    left = {line.split("/")[1] for line in (ROOT / ".gitignore").read_text().splitlines() if line.startswith("/")}
    missing = left - set((ROOT / ".dockerignore").read_text().split())
    need(not missing, "not in .dockerignore: %s" % sorted(missing))


def unit(_):
    """docs/operations/rustqueued.service, with a program that is there."""
    text = re.sub(r"^ExecStart=.*$", "ExecStart=/bin/true", (ROOT / "docs/operations/rustqueued.service").read_text(), flags=re.M)
    path = ROOT / "build" / "image" / "rustqueued.service"
    path.write_text(text)
    done = subprocess.run(["systemd-analyze", "verify", "--man=no", str(path)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    said = [line for line in done.stdout.splitlines() if "rustqueued.service" in line]
    need(done.returncode == 0 and not said, done.stdout)


CHECKS = (lint, runtime_packages, image, compose, context, unit)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--program", default=str(ROOT / "build" / "dev" / "bin" / "rustqueued"))
    args = parser.parse_args()
    modules.environment(VENV, HERE / "requirements.txt")
    report = Report()
    for check in CHECKS:
        if check is unit and not shutil.which("systemd-analyze"):
            report.skip("the unit's check needs systemd-analyze")
        else:
            report.run(check.__name__.replace("_", " "), check, args)
    report.end()


if __name__ == "__main__":
    sys.exit(main())
