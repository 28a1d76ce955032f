"""What the compatibility tests need, under build/compat/: each client with the package client of its own language, built once.

Every function returns the command that starts its program. Versions are pinned in go/, nsq/, python/, js/, java/ and
small_clients/.
"""
import fcntl, functools, hashlib, os, pathlib, shutil, subprocess, sys, time

from tests.support import ROOT, modules

HERE = pathlib.Path(__file__).resolve().parent
SMALL = HERE / "small_clients"
OUT = ROOT / "build" / "compat"
NSQ_PROGRAMS = ("nsqd", "nsqlookupd", "nsqadmin", "nsq_stat", "nsq_tail", "nsq_to_file", "nsq_to_nsq", "nsq_to_http", "to_nsq")
LIBRARIES = ("go-nsq", "pynsq", "nsqjs", "nsq-j")
MEMORY_LIMIT = ["prlimit", "--data=%d" % (4 << 30)]
MAVEN_COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"


def run(argv, cwd=None, env=None, tries=1):
    """`tries`: more than one for what comes from a registry."""
    for left in reversed(range(tries)):
        done = subprocess.run(list(map(str, argv)), cwd=cwd, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True)
        if done.returncode == 0:
            return done.stdout
        if left:
            time.sleep(5)
    sys.exit("Error: %s\n%s" % (" ".join(map(str, argv)), done.stdout[-3000:]))


def one_at_a_time(build):
    """Stages that run side by side need the same clients: one builds a client, and the others wait for it."""
    @functools.wraps(build)
    def locked():
        OUT.mkdir(parents=True, exist_ok=True)
        with open(OUT / (build.__name__ + ".lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            return build()
    return locked


def fresh(directory, *sources):
    """True when the directory was filled from these files as they are now; otherwise it is emptied. done() marks it."""
    stamp = directory / ".made-from"
    if stamp.exists() and stamp.read_text() == digest(sources):
        return True
    shutil.rmtree(directory, ignore_errors=True)
    return False


def done(directory, *sources):
    (directory / ".made-from").write_text(digest(sources))


def digest(sources):
    return hashlib.sha256(b"\0".join(s.read_bytes() for s in sources)).hexdigest()


def go_build(directory, output, *packages):
    env = dict(os.environ)
    if "HOME" not in env and "GOCACHE" not in env:
        env.update(GOCACHE=str(OUT / "go-cache"), GOPATH=str(OUT / "go"))
    env.update(GOFLAGS="-mod=readonly -buildvcs=false", GOTOOLCHAIN="local")
    run(["go", "build", "-o", output, *packages], directory, env, 3)


@one_at_a_time
def go_client():
    go_build(HERE / "go", OUT / "go-client", ".")
    return [str(OUT / "go-client")]


@one_at_a_time
def go_worker():
    go_build(ROOT / "examples" / "go", OUT / "go-worker", ".")
    return [str(OUT / "go-worker")]


@one_at_a_time
def go_ledger():
    """tests/soak, the twin of rustqueue-ledger."""
    go_build(ROOT / "tests" / "soak", OUT / "go-ledger", ".")
    return [str(OUT / "go-ledger")]


@one_at_a_time
def kodo_standin():
    go_build(ROOT / "tests" / "kodo" / "standin", OUT / "kodo-standin", "./cmd/kodo-standin")
    return [str(OUT / "kodo-standin")]


@one_at_a_time
def nsq_programs():
    """Name -> path of the programs of NSQ 1.3.0."""
    directory = OUT / "nsq"
    sources = HERE / "nsq" / "go.mod", HERE / "nsq" / "go.sum", HERE / "nsq" / "tools.go"
    if not fresh(directory, *sources):
        directory.mkdir(parents=True)
        go_build(HERE / "nsq", directory, *["github.com/nsqio/nsq/apps/" + name for name in NSQ_PROGRAMS])
        done(directory, *sources)
    return {name: str(directory / name) for name in NSQ_PROGRAMS}


def python_with(venv, wanted):
    return [str(modules.environment(venv, wanted, wheels_only=False) / "python"), "-W", "ignore"]


@one_at_a_time
def python_client():
    return python_with(OUT / "venv", HERE / "python" / "requirements.txt")


@one_at_a_time
def small_python_clients():
    return python_with(OUT / "small-venv", SMALL / "requirements.txt")


@one_at_a_time
def segmentio_client():
    go_build(SMALL / "segmentio", OUT / "segmentio-client", ".")
    return [str(OUT / "segmentio-client")]


def node_with(directory, project, *flags):
    """Node, with the packages of that project installed in the directory."""
    sources = project / "package.json", project / "package-lock.json"
    if not fresh(directory, *sources):
        directory.mkdir(parents=True)
        for source in sources:
            shutil.copy(source, directory)
        run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", *flags], directory, tries=3)
        done(directory, *sources)
    return ["env", "NODE_PATH=%s" % (directory / "node_modules"), "node"]


@one_at_a_time
def node():
    return node_with(OUT / "js", HERE / "js")


def node_client():
    return [*node(), str(HERE / "js" / "cases.js")]


@one_at_a_time
def java_client():
    directory = OUT / "java"
    sources = HERE / "java" / "pom.xml", HERE / "java" / "Cases.java"
    jars, classes = directory / "jars", directory / "classes"
    if not fresh(directory, *sources):
        classes.mkdir(parents=True)
        run(["mvn", "-q", "-B", "-f", sources[0], MAVEN_COPY, "-DoutputDirectory=%s" % jars], tries=3)
        run(["javac", "-Xlint:all", "-Werror", "-cp", "%s/*" % jars, "-d", classes, sources[1]])
        done(directory, *sources)
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", "%s:%s/*" % (classes, jars), "Cases"]


@functools.cache
def client(library, mode):
    """A library's program under a memory limit. The modes are cases, lookup, steady and windows, and for go-nsq storm."""
    if library == "pynsq":
        return (*MEMORY_LIMIT, *python_client(), str(HERE / "python" / (mode + ".py")))
    return (*MEMORY_LIMIT, *{"go-nsq": go_client, "nsqjs": node_client, "nsq-j": java_client}[library](), mode)


@functools.cache
def small_client(library):
    """A program of small_clients/ under a memory limit."""
    if library == "segmentio":
        return (*MEMORY_LIMIT, *segmentio_client())
    if library == "squeaky":
        return (*MEMORY_LIMIT, *node(), str(SMALL / "with_squeaky.js"))
    return (*MEMORY_LIMIT, *small_python_clients(), str(SMALL / f"with_{library}.py"))
