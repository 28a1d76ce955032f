"""The stages of scripts/test and scripts/release-gate.sh. Stages start in the order of these tables."""
import dataclasses
import enum

import seeds


class Load(enum.Enum):
    """How a stage uses the machine, which decides what may run beside it."""

    ALONE = enum.auto()     # It runs by itself, and the run ends if a later stage cannot do without it.
    WAITS = enum.auto()     # It tests real processes and mostly waits for them. A few such stages run side by side.
    UNBLOCKS = enum.auto()  # It only computes, but a long stage waits for it. It gets the CPU that the waiting stages leave.
    COMPUTES = enum.auto()  # It only computes, and gets the CPU that nothing else wants.


@dataclasses.dataclass(frozen=True)
class Stage:
    name: str
    load: Load
    # Bash commands, with scripts/lib.sh loaded. Each counts what its last line `N passed, N failed` says, or else as one test.
    commands: tuple[str, ...]
    # A command that builds what the others need. It does nothing when an earlier stage has done that.
    prepare: str = ""
    # Stages that must have ended first, if they are part of the run.
    after: tuple[str, ...] = ()
    # What it needs beyond scripts/setup, as words of machine.py. The runner checks and installs this before anything is built.
    needs: str = ""
    essential: bool = False
    # It has time limits that the tests cannot raise, so it gets more CPU than the stages beside it where the machine permits that.
    urgent: bool = False


DEV = "build/dev/bin"
RELEASE = "--programs build/release/bin"
OLDER = "--older build/released/$(previous_release)"
BUILD_OLDER = "build_released $(previous_release)"
API_SERVER = "k8s/cluster/build kubernetes"
PROVE = "JOBS=$JOBS python3 scripts/plants/prove.py"
# The tests of tests/cluster that keep up a heavy load. Those of sick_broker_test.py have their own stage.
UNDER_LOAD = "tests/cluster/{ledgers,limits,tls_storm,discovery_memory}_test.py"


def pytest(*runs: str) -> tuple[str, ...]:
    """A command for each string of arguments."""
    return tuple("scripts/pytest " + run for run in runs)


def pytest_with(run: str, requirements: str) -> tuple[str, ...]:
    """The same in an environment with the modules of that file, which is named after the file's folder."""
    return (f"TEST_PYTHON=$(python_with {requirements.split('/')[-2]} {requirements}) scripts/pytest {run}",)


def fresh_seeds(count: int) -> str:
    """The stage `fresh` counts up from the commit's seed times 65,536, so these are others."""
    return f"--seeds $(commit_seed)..$(($(commit_seed) + {count - 1}))"


SUITE = (
    Stage("build", Load.ALONE, ("build dev",), essential=True),
    Stage("check", Load.WAITS, ("scripts/check --static",), needs="lint"),
    Stage("k8s-tools", Load.UNBLOCKS, ("k8s/cluster/build tools",), needs="go"),
    Stage("ui", Load.WAITS, ("scripts/ui",), needs="browser"),
    Stage("unit", Load.WAITS, (f"scripts/suite/unit {seeds.PROPERTIES}",), prepare="build dev"),
    Stage("client", Load.WAITS, pytest("tests/compat/clients_test.py -k pynsq"), prepare="build dev rustqueued"),
    # Four clients start at once for each transport, and nsqjs gives up a handshake after 5 s.
    Stage("compat", Load.WAITS, ("scripts/compat",), urgent=True, needs="clients debian-12"),
    Stage("cluster", Load.WAITS,
          pytest(f"tests/cluster -m 'not gate' --ignore=tests/cluster/{{kubernetes,sick_broker}}_test.py --ignore={UNDER_LOAD}"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy rustqueue-ledger rustqueue-bench", needs="clients"),
    Stage("pull", Load.WAITS, pytest("tests/pull -m 'not gate'"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy rustqueuectl", needs="clients"),
    Stage("https", Load.WAITS, pytest("tests/https -m 'not gate'"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy rustqueuectl"),
    Stage("python-library", Load.WAITS, pytest("tests/clients -m 'not gate' -k python --ignore tests/clients/install_test.py"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy"),
    Stage("libraries", Load.WAITS,
          ("python3 -m tests.lint.libraries",
           *pytest("tests/clients -m 'not gate' -k 'not python' --ignore=tests/clients/{install,recipes}_test.py")),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy", needs="go node"),
    Stage("recipes", Load.WAITS, pytest("tests/clients/recipes_test.py"), prepare="build dev rustqueued", needs="postgres"),
    Stage("oncall", Load.WAITS, pytest("tests/oncall -m 'not gate'"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy rustqueue-console rustqueuectl "
                  "rustqueue-operator rustqueue-ledger"),
    Stage("migration", Load.WAITS, pytest("tests/migration -m 'not gate'"), prepare="build dev rustqueued", needs="go"),
    Stage("kill", Load.WAITS, pytest(f"tests/kill --seed {seeds.KILL}"), prepare="build dev rustqueued rustqueued-crash"),
    Stage("schedules", Load.WAITS, pytest_with("tests/schedules -m 'not gate'", "tests/schedules/requirements.txt"),
          prepare="build dev rustqueued schedule_ticks"),
    Stage("observe", Load.WAITS, ("scripts/observe",), needs="browser prometheus"),
    Stage("scaling", Load.WAITS, pytest_with("tests/observe/scaling_test.py", "tests/openapi/requirements.txt"),
          prepare="build dev rustqueued rustqueue-discovery rustqueuectl", needs="prometheus"),
    Stage("openapi", Load.WAITS, pytest_with("tests/openapi", "tests/openapi/requirements.txt"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy"),
    Stage("fixtures", Load.WAITS, pytest("tests/fixtures/{open,decode,releases}_test.py"),
          prepare="build dev rustqueued rustqueued-level-2"),
    Stage("roundtrip", Load.WAITS, pytest("tests/fixtures/roundtrip_test.py"), prepare="build dev rustqueued"),
    Stage("verify", Load.WAITS, pytest("tests/fixtures/verify_test.py"), prepare="build dev rustqueued"),
    Stage("disks", Load.WAITS, pytest("tests/sim/directories_test.py"), prepare="build dev rustqueue-sim"),
    Stage("search", Load.WAITS, pytest("tests/sim/{catalogue,search,mutation,program,allocator}_test.py"), prepare="build dev rustqueue-sim"),
    Stage("volume", Load.WAITS, pytest("tests/volume -m 'not gate'", "tests/volume/power_loss_test.py -k ext4 --level 1 --rounds 10"),
          prepare="build dev rustqueued", needs="volumes"),
    Stage("gaps", Load.WAITS, pytest("tests/gaps -m 'not gate'"), prepare="build dev rustqueued"),
    Stage("docs", Load.WAITS, pytest("tests/docs"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy rustqueue-console rustqueuectl "
                  "rustqueue-bench rustqueue-ledger", needs="docs"),
    Stage("site", Load.WAITS, ("scripts/site test",), needs="browser go"),
    Stage("corpus", Load.WAITS, ("scripts/fuzz-smoke --replay",)),
    Stage("runner", Load.WAITS, pytest("tests/suite"), prepare="build dev rustqueued rustqueue-{discovery,proxy,sim}"),
    Stage("chart", Load.WAITS, ("scripts/helm-lint",), after=("k8s-tools",), needs="go prometheus"),
    Stage("alerts", Load.WAITS, ("scripts/alerts",), prepare="build dev alert_faults", after=("k8s-tools",), needs="go prometheus"),
    Stage("image", Load.WAITS, (f"python3 -m tests.image.verify --program {DEV}/rustqueued", *pytest("tests/image")),
          prepare="build dev", needs="images"),
    Stage("built", Load.COMPUTES, ("scripts/check --built",), needs="llvm go"),
    Stage("plants", Load.COMPUTES, (PROVE + " --sample $(commit_seed)",), prepare="build dev rustqueue-sim"),
    Stage("sim", Load.COMPUTES, ("scripts/sim",)),
    Stage("fresh", Load.COMPUTES, ("scripts/sim --fresh --report-timing", "scripts/suite/unit $(commit_seed) properties"),
          prepare="build dev"),
)

# The budget of each stage: its seconds of CPU in one .ci/run of a fresh clone with empty caches, on two cores.
CPU_SECONDS = {
    "build": 1424, "built": 573, "unit": 440, "sim": 380, "ui": 370, "libraries": 320, "python-library": 220, "cluster": 190,
    "fresh": 185, "compat": 143, "plants": 135, "https": 130, "search": 85, "check": 84, "chart": 84, "site": 80, "corpus": 76,
    "pull": 74, "oncall": 69, "volume": 67, "kill": 62, "docs": 61, "k8s-tools": 60, "image": 50, "schedules": 40, "fixtures": 35,
    "runner": 28, "alerts": 27, "recipes": 18, "roundtrip": 15, "scaling": 14, "client": 12, "observe": 11, "disks": 9,
    "migration": 7, "verify": 5, "openapi": 5, "gaps": 4,
}

# What plain scripts/test runs. These stages need no more than scripts/setup gives an ordinary user on any Linux.
DEFAULT = ("build", "unit", "client", "python-library", "kill", "fixtures", "roundtrip", "verify", "disks", "sim")
# It has its own name, so that a resumed gate never takes it for the whole stage `unit`.
UNIT_QUICK = Stage("unit-quick", Load.WAITS, (f"scripts/suite/unit {seeds.PROPERTIES} quick",), prepare="build dev")
QUICK = ("check", "build", UNIT_QUICK.name, "fixtures", "verify")

GATE = (
    # A real API server, changes through the Console's page over one, and then a whole cluster with the chart installed.
    Stage("kubernetes", Load.WAITS,
          ("scripts/kube-conformance", "scripts/ui manage", f"python3 -m tests.k8s.run base --programs {DEV}"),
          prepare="build dev rustqueued rustqueuectl rustqueue-{discovery,proxy,console,operator,ledger,bench} && k8s/cluster/build",
          after=("k8s-tools",), needs="nodes browser"),
    Stage("ui-long", Load.WAITS, ("scripts/ui long",), after=("ui",), needs="browser nginx"),
    Stage("compat-long", Load.WAITS, ("scripts/compat --long",), after=("compat",), urgent=True, needs="clients debian-12"),
    Stage("cluster-load", Load.WAITS, pytest(UNDER_LOAD),
          prepare="build dev rustqueued rustqueuectl rustqueue-{discovery,proxy,ledger,bench}", needs="clients"),
    Stage("library-install", Load.WAITS, pytest("tests/clients/install_test.py"),
          prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy", needs="go node"),
    Stage("dashboard", Load.WAITS, pytest("tests/observe/dashboard_test.py"),
          prepare="build dev rustqueued rustqueuectl rustqueue-{discovery,proxy,operator} && " + API_SERVER,
          after=("k8s-tools",), needs="api-server prometheus namespaces"),
    Stage("bench", Load.WAITS, ("scripts/bench smoke",), needs="bench go"),
    Stage("release", Load.COMPUTES, (f"python3 -m tests.lint.fault_injection build/release/bin --control {DEV}",
                                     "python3 -m tests.lint.hardening build/release", *pytest(f"tests/package {RELEASE}")),
          prepare="build dev rustqueue-sim rustqueuectl rustqueued-crash && build release", after=("ui",), needs="images"),
    Stage("plants-all", Load.COMPUTES, (PROVE,), prepare="build dev rustqueue-sim"),
    Stage("install", Load.WAITS, ("scripts/release/rehearse",), after=("ui",), needs="chroots images node go micromamba"),
    Stage("fuzz-build", Load.COMPUTES, ("build_fuzzers",), needs="llvm"),
    # The fuzzers stop by the wall clock, so they must not be left with the CPU that nothing else wants.
    Stage("fuzz", Load.WAITS, ("scripts/fuzz-smoke",), after=("fuzz-build",), needs="llvm"),
    Stage("soak", Load.WAITS, ("scripts/soak --minutes ${SOAK_MINUTES:-10}",)),
    Stage("gaps-full", Load.WAITS, pytest(f"tests/gaps {RELEASE} --full {OLDER}"),
          prepare="build release rustqueued && " + BUILD_OLDER, needs="debian-12"),
    Stage("volume-long", Load.WAITS, pytest(f"tests/volume/throughput_test.py {RELEASE}"),
          prepare="build release rustqueued", needs="volumes"),
    Stage("channel-cuts", Load.WAITS,
          pytest(f"tests/volume/channel_cuts_test.py {RELEASE}",
                 f"tests/volume/channel_cuts_test.py {RELEASE} {OLDER}"),
          prepare="build release rustqueued && " + BUILD_OLDER, needs="volumes debian-12"),
    Stage("producers", Load.WAITS,
          pytest(f"tests/cluster/steady_test.py {RELEASE}",
                 f"tests/cluster/steady_test.py {RELEASE} {OLDER}",
                 f"tests/cluster/refusals_test.py {RELEASE} {OLDER}"),
          prepare="build release rustqueued rustqueue-discovery rustqueue-proxy && " + BUILD_OLDER, needs="clients debian-12"),
    Stage("pull-long", Load.WAITS, pytest(f"tests/pull -m gate {RELEASE}"),
          prepare="build release rustqueued rustqueue-discovery rustqueue-proxy"),
    Stage("as-nsqd", Load.WAITS, ("scripts/compat --as-nsqd",), after=("compat",), needs="clients"),
    Stage("applications-long", Load.WAITS,
          pytest(f"tests/compat/applications {RELEASE} --seed $(($(commit_seed) + 1000)) --rounds 500"),
          prepare="build release rustqueued", needs="go"),
    Stage("oncall-scale", Load.WAITS, pytest(f"tests/oncall/{{scale,limits,millions,secured_workers,cancelled}}_test.py {RELEASE}"),
          prepare="build release rustqueued rustqueue-discovery rustqueue-proxy rustqueuectl"),
    Stage("unique-ids-full", Load.WAITS, pytest(f"tests/cluster/unique_ids_test.py -m gate {RELEASE}"),
          prepare="build release rustqueued rustqueue-discovery rustqueue-proxy", needs="volumes"),
    Stage("upgrade", Load.WAITS, ("scripts/upgrade", *pytest(f"tests/upgrade/ctl_output_test.py {OLDER}",
                                                             f"tests/cluster/sick_broker_test.py {OLDER}",
                                                             f"tests/cluster/homes_test.py -m gate {OLDER}",
                                                             f"tests/cluster/framing_test.py -m gate {OLDER}")),
          prepare=API_SERVER, after=("k8s-tools",), needs="api-server namespaces go node debian-12"),
    Stage("sanitized-io", Load.WAITS, ("scripts/suite/sanitized tsan io process", "scripts/suite/sanitized asan io process")),
    Stage("sanitized-unit", Load.WAITS, ("scripts/suite/sanitized asan",), after=("sanitized-io",)),
    Stage("screenshots", Load.WAITS, ("scripts/ui screenshots --into build/screenshots",), after=("k8s-tools",),
          prepare=API_SERVER, needs="browser api-server"),
    Stage("workflows", Load.WAITS, ("cd tests/workflows && go run github.com/rhysd/actionlint/cmd/actionlint",), needs="go"),
    Stage("sim-long", Load.COMPUTES, (f"{DEV}/rustqueue-sim {fresh_seeds(2000)}", f"{DEV}/rustqueue-sim --drills {fresh_seeds(6000)}"),
          prepare="build dev rustqueue-sim"),
    Stage("sanitized", Load.COMPUTES, ("SIM_PRESET=asan SIM_WALK=500 SIM_DRILLS=6000 scripts/sim --fresh",)),
    Stage("hashes", Load.COMPUTES, ("scripts/hashes",), needs="llvm"),
    # It needs only the headers that CMake generates.
    Stage("headers", Load.COMPUTES, ("python3 -m tests.lint.headers build/dev",), prepare="build dev build.ninja"),
    Stage("openssl-4", Load.COMPUTES, ("JOBS=$JOBS python3 -m tests.lint.openssl_4 build/dev",), prepare="build dev rq_base",
          needs="micromamba debian-12"),
    Stage("package", Load.COMPUTES, (f"python3 -m tests.lint.fault_injection build/package/bin --control {DEV}",
                                     "python3 -m tests.lint.hardening build/package"),
          prepare="build dev rustqueue-sim rustqueuectl rustqueued-crash && scripts/release/programs", needs="debian-12"),
    Stage("harmless", Load.WAITS, ("python3 -m tests.install.harmless",), needs="chroots"),
    # It compares the CPU time of two imports, which other load on the machine would change by different amounts.
    Stage("migration-scale", Load.ALONE, pytest(f"tests/migration/scale_test.py {RELEASE}"),
          prepare="build release rustqueued", needs="go"),
    # It judges the libraries' rates, and how long an urgent job waits.
    Stage("library-trials", Load.ALONE, pytest(f"tests/clients -m gate {RELEASE}"),
          prepare="build release rustqueued rustqueue-discovery rustqueue-proxy",
          needs="go node debian-12"),
    # A thousand workers connect at once, and the proxy needs a whole core to finish their handshakes in time.
    Stage("https-storm", Load.ALONE, pytest(f"tests/https -m gate {RELEASE}"),
          prepare="build release rustqueued rustqueue-discovery rustqueue-proxy rustqueuectl"),
    # It judges how long producers are blocked, and their rates.
    Stage("sick-broker", Load.ALONE, pytest(f"tests/cluster/sick_broker_test.py {RELEASE} --full"), prepare="build release",
          needs="clients"),
    Stage("containers", Load.ALONE, ("python3 -m tests.image.build",), needs="chroots builder micromamba"),
    # Each of these runs the README's commands in a bare system, and uses the whole machine for them.
    *(Stage(name, Load.ALONE, (f"python3 -m tests.install.newcomer {name}",), prepare="build dev rustqueue-sim",
            needs="chroots micromamba") for name in ("debian-12", "debian-13", "conda")),
)

# The acceptances mostly wait, so they run on two clusters side by side. Each names all earlier users of its cluster, because a
# resumed gate may leave out any of them.
K8S_ACCEPTANCE = (
    Stage("k8s-multi", Load.WAITS,
          ("scripts/k8s-multi-acceptance --part main", "python3 -m tests.k8s.swap", "HELM=helm4 python3 -m tests.k8s.swap",
           "scripts/k8s-acceptance pull", "scripts/k8s-acceptance degraded"),
          after=("kubernetes",), needs="nodes prometheus"),
    Stage("acceptance", Load.WAITS,
          ("K8S_CLUSTER=2 scripts/k8s-multi-acceptance --part incidents", "K8S_CLUSTER=2 IPV6=1 HELM=helm4 scripts/k8s-acceptance"),
          needs="nodes prometheus"),
    Stage("k8s-secure", Load.WAITS, ("HELM=helm4 scripts/k8s-acceptance secure", "scripts/k8s-acceptance external",
                                     "scripts/k8s-acceptance users", "scripts/k8s-acceptance https"),
          after=("k8s-multi", "kubernetes"), needs="nodes"),
    Stage("k8s-declared", Load.WAITS, tuple("scripts/k8s-acceptance " + name for name in ("declared", "homes", "trial")),
          after=("k8s-secure", "k8s-multi", "kubernetes"), needs="nodes"),
    Stage("k8s-upgrade", Load.WAITS, tuple("scripts/k8s-acceptance " + name for name in ("upgrade", "levels", "leaving", "lost")),
          after=("k8s-declared", "k8s-secure", "k8s-multi", "kubernetes"),
          needs="nodes"),
)

KODO = Stage("kodo", Load.WAITS,
             ("scripts/kodo-replay --self-test", *pytest("tests/cluster/gateway_test.py --write-timeout 50"),
              f"{DEV}/rustqueue-sim --operator {fresh_seeds(30)} --set kodo=1"),
             prepare="build dev rustqueued rustqueue-discovery rustqueue-proxy rustqueue-sim", needs="go")
KODO_REPLAY = Stage("kodo-replay", Load.WAITS, ("scripts/kodo-replay",), after=("kodo",), needs="go")
KODO_K8S = Stage("kodo-k8s", Load.WAITS, ("K8S_CLUSTER=2 scripts/k8s-acceptance kodo",), after=("acceptance",), needs="nodes")
