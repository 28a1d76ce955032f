"""What a release consists of, and the memory gate, with programs that are built already.

scripts/package runs in small repositories of its own, which hold what it reads. Without the Console's built page, its sources
are packed instead.
"""
import json, os, platform, re, shutil, struct, subprocess, sys, tarfile

import pytest

from tests.support import ROOT

pytestmark = pytest.mark.steps

UI = "services/rustqueue-console/ui"
READ = ("CMakeLists.txt", "README.md", "rustqueued.example.toml", "helm", "k8s/operator.yaml", "k8s/flux.yaml", "k8s/images/archive.py", "docs/operations/upgrade.md", "CHANGELOG.md", "scripts", "packaging",
        "docs/operations/rustqueued.service", "docs/install.md", "docs/from-nsqd.md", "version.txt", "clients",
        UI + "/package.json", UI + "/package-lock.json")
VERSION = (ROOT / "version.txt").read_text().strip()
SEVEN = ("rustqueued", "rustqueue-discovery", "rustqueue-proxy", "rustqueue-bench", "rustqueuectl", "rustqueue-console", "rustqueue-operator")
PROGRAMS = (*SEVEN, "rustqueue-ledger")
MACHINES = {"x86_64": 62, "aarch64": 183}  # in the header of an ELF file
OTHER = next(name for name in MACHINES if name != platform.machine())


def run(argv, folder, **more):
    return subprocess.run(list(map(str, argv)), cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, **more)


def good(argv, folder, **more):
    done = run(argv, folder, **more)
    assert done.returncode == 0, "%s: %s" % (" ".join(map(str, argv)), done.stderr[-1000:])
    return done.stdout


class Bench:
    """A repository to package, and programs for both processors."""

    def __init__(self, folder, programs):
        self.folder, self.ui = folder, ROOT / "build/ui" if (ROOT / "build/ui" / "index.html").is_file() else ROOT / UI
        self.programs = {name: folder / name / "bin" for name in MACHINES}
        for name, where in self.programs.items():
            where.mkdir(parents=True)
            shutil.copytree(programs.parent / "lib", where.parent / "lib")
            for program in PROGRAMS:
                good(["strip", "-o", where / program, programs / program], ROOT)
                if name == OTHER:
                    with open(where / program, "r+b") as file:
                        file.seek(18)
                        file.write(struct.pack("<H", MACHINES[name]))
        self.tree = self.repository("tree")

    def repository(self, name):
        tree = self.folder / name
        for path in READ:
            (tree / path).parent.mkdir(parents=True, exist_ok=True)
            if (ROOT / path).is_dir():
                shutil.copytree(ROOT / path, tree / path, ignore=shutil.ignore_patterns("__pycache__", "node_modules"))
            else:
                shutil.copy2(ROOT / path, tree / path)
        (tree / ".gitignore").write_text("__pycache__/\n")
        who = {"GIT_%s_%s" % (role, key): value for role in ("AUTHOR", "COMMITTER") for key, value in (("NAME", "test"), ("EMAIL", "test@localhost"), ("DATE", "2026-01-01T00:00:00Z"))}
        for command in (["init", "-q"], ["add", "-A"], ["commit", "-q", "-m", "all"]):
            good(["git", *command], tree, env={**os.environ, **who})
        return tree

    def package(self, *arguments, tree=None):
        done = run([(tree or self.tree) / "scripts" / "package", *arguments], self.folder)
        return done.returncode, done.stderr

    def binaries(self, processor, out, tree=None):
        return self.package("binaries", VERSION, out, processor, "--programs", self.programs[processor], "--ui", self.ui, tree=tree)


@pytest.fixture(scope="module")
def bench(shared):
    return Bench(shared.folder, shared.programs)


def test_l24_the_assets(bench):
    """L-24: an archive for each processor with seven programs, the Console's page, README and example configuration; sources,
    chart, and checksums that verify."""
    out, top = bench.folder / "assets", "rustqueue-%s/" % VERSION
    for processor in MACHINES:
        status, said = bench.binaries(processor, out)
        assert status == 0 and "still missing" in said, "%s: %s" % (processor, said)
    assert bench.package("common", VERSION, out) == (0, ""), "common"
    archives = ["rustqueue-%s-linux-%s.tar.gz" % (VERSION, name) for name in MACHINES]
    names = sorted([*archives, "rustqueue-%s-source.tar.gz" % VERSION, "rustqueue-%s.tgz" % VERSION, "SHA256SUMS-" + VERSION,
                    "rustqueue-%s-py3-none-any.whl" % VERSION, "rustqueue-node-%s.tgz" % VERSION])
    assert sorted(os.listdir(out)) == names, "made %s" % sorted(os.listdir(out))
    assert good(["sha256sum", "--check", "--strict", names[0]], out).count(": OK") == 6, "six checksums"
    for archive, processor in zip(archives, MACHINES):
        with tarfile.open(out / archive) as tar:
            files = {entry.name.removeprefix(top): entry for entry in tar if entry.isfile()}
            assert all(entry.name.startswith(top) for entry in files.values()), "one folder at the top"
            assert sorted(name for name in files if name.startswith("bin/")) == sorted("bin/" + name for name in PROGRAMS), \
                "programs: %s" % sorted(files)
            assert {entry.mode for name, entry in files.items() if name.startswith("bin/")} == {0o755}, "programs are executable"
            rest = {name for name in files if not name.startswith(("bin/", "lib/rustqueue/", "console-ui/"))}
            assert rest == {"README.md", "rustqueue.example.toml", "grafana-dashboard.json"} and "console-ui/index.html" in files, \
                "beside the programs: %s" % sorted(rest)
            assert {files[name].mode for name in (*rest, "console-ui/index.html")} == {0o644}, "other files are not"
            heads = {struct.unpack("<H", tar.extractfile(files["bin/" + name]).read(20)[18:])[0] for name in PROGRAMS}
            assert heads == {MACHINES[processor]}, "%s: %s" % (archive, heads)
            if processor != OTHER:
                tar.extractall(bench.folder / "unpacked")
    unpacked = bench.folder / "unpacked" / top
    for name in PROGRAMS:
        assert good([unpacked / "bin" / name, "--version"], unpacked).split() == [name, VERSION], "%s --version" % name
    readme = (unpacked / "README.md").read_text()
    assert not [link for link in re.findall(r"\]\(([^)#]+)", readme) if not (unpacked / link).exists()], "the README's links"
    pages = re.findall(r"`([\w/]+\.md)`", readme)
    assert pages and all((ROOT / page).is_file() for page in pages), "the README names pages that the sources lack: %s" % pages
    assert os.readlink(unpacked / "bin" / "rustqueue-nsqd") == "rustqueued", "the Broker's second name"
    loaded = good(["ldd", unpacked / "bin" / "rustqueuectl", unpacked / "bin" / "rustqueued"], unpacked)
    from_host = {name for name, path in re.findall(r"(\S+) => (\S+)", loaded) if not path.startswith(str(unpacked))}
    assert from_host <= {"libc.so.6", "libm.so.6", "libdl.so.2"}, "the archive lacks %s" % from_host
    assert "is valid" in good([unpacked / "bin" / "rustqueued", "--check-config", "--config", "rustqueue.example.toml"], unpacked), \
        "the example configuration"
    with tarfile.open(out / ("rustqueue-%s-source.tar.gz" % VERSION)) as tar:
        assert top + "CMakeLists.txt" in tar.getnames(), "sources: %s" % tar.getnames()[:5]
    with tarfile.open(out / ("rustqueue-%s.tgz" % VERSION)) as tar:
        assert {"rustqueue/Chart.yaml", "rustqueue/values.yaml", "rustqueue/templates/queue.yaml"} <= set(tar.getnames()), \
            "chart: %s" % tar.getnames()


def test_same_bytes(bench):
    """The same commit in another folder, with other times and rights of its files."""
    again, out = bench.repository("again"), bench.folder / "second"
    for path in again.rglob("*.yaml"):
        os.utime(path, (0, 0))
        path.chmod(0o600)
    assert bench.binaries(OTHER, out, again)[0] == 0 and bench.package("common", VERSION, out, tree=again)[0] == 0, \
        "packaging again"
    for path in out.glob("rustqueue-*"):
        assert path.read_bytes() == (bench.folder / "assets" / path.name).read_bytes(), "%s differs" % path.name


def test_one_image_for_both_processors(bench):
    out = bench.folder / "images"
    out.mkdir()
    for name, processors in (("rustqueue", MACHINES), ("rustqueue-operator", [OTHER])):
        for processor in processors:
            good([sys.executable, ROOT / "k8s/images/archive.py", out / ("%s-%s-image-%s.tar" % (name, VERSION, processor)), "%s:%s" % (name, VERSION),
                  "%s=/usr/local/bin/rustqueue-bench" % (bench.programs[processor] / "rustqueue-bench")], ROOT)
    status, said = bench.package("common", VERSION, out)
    joined = "rustqueue-%s-image.tar" % VERSION
    assert status == 0 and "rustqueue-operator-%s-image.tar is not made without" % VERSION in said, said
    assert joined in (out / ("SHA256SUMS-" + VERSION)).read_text(), "it has no checksum"
    for processor in ("amd64", "arm64"):
        seen = json.loads(good(["skopeo", "--override-arch", processor, "inspect", "--config", "oci-archive:" + joined], out))
        assert seen["architecture"] == processor, seen


def test_l25_a_version_out_of_step(bench):
    """L-25: whichever place names another version, nothing is packaged, and the refusal names that place alone."""
    other = "9.9.9"
    places = [("version.txt", VERSION, "version.txt"), ("helm/rustqueue/Chart.yaml", "\nversion: " + VERSION, "Chart.yaml, version"),
              ("helm/rustqueue/Chart.yaml", "appVersion: " + VERSION, "Chart.yaml, appVersion"), ("k8s/operator.yaml", "rustqueue-operator:" + VERSION, "k8s/operator.yaml"),
              ("docs/operations/upgrade.md", "rustqueue:" + VERSION, "upgrade.md"), ("CHANGELOG.md", "## " + VERSION, "CHANGELOG.md"),
              (UI + "/package.json", '"version": "%s"' % VERSION, "package.json"), (UI + "/package-lock.json", '"version": "%s"' % VERSION, "package-lock.json")]
    for name, text, field in places:
        path = bench.tree / name
        before = path.read_text()
        assert text in before, "%s has no %s" % (name, text)
        path.write_text(before.replace(text, text.replace(VERSION, other), 1))
        status, said = bench.package("common", VERSION, bench.folder / "none")
        path.write_text(before)
        lines = said.strip().splitlines()[1:]
        assert status == 1 and len(lines) == 1 and field in lines[0] and lines[0].endswith(": " + other), \
            "%s: %d, %s" % (field, status, said)
    values = bench.tree / "helm/rustqueue/values.yaml"
    before = values.read_text()
    for section, text, new, field in (("operator", '    tag: ""', "    tag: 9.9.9", "operator"), ("queue", '  image: ""', "  image: registry:5000/rustqueue:9.9.9", "Brokers"),
                                      ("console", '  image: ""', "  image: rustqueue:9.9.9", "Console")):
        head, key, rest = before.partition("\n%s:\n" % section)
        values.write_text(head + key + rest.replace(text, new, 1))
        status, said = bench.package("common", VERSION, bench.folder / "none")
        assert status == 1 and said.count("values.yaml") == 1 and said.strip().endswith(field + ": 9.9.9"), \
            "%s: %d, %s" % (new, status, said)
    values.write_text(before)
    status, said = bench.package("binaries", other, bench.folder / "none", OTHER)
    assert status == 1 and "CHANGELOG.md, newest section: " + VERSION in said and "version.txt, version: " + VERSION in said, said
    assert not (bench.folder / "none").exists(), "something was written"


def test_refusals(bench):
    """Wrong use ends with 2; what is missing, or is not what it should be, with 1 and its name."""
    none, programs = bench.folder / "none", bench.folder / "some"
    good(["cp", "-r", bench.programs[OTHER], programs], ROOT)
    (programs / "rustqueue-proxy").unlink()
    of_another = bench.folder / "old"
    good(["cp", "-r", bench.programs[OTHER], of_another], ROOT)
    (of_another / "rustqueued").write_bytes((of_another / "rustqueued").read_bytes().replace(VERSION.encode(), b"0" * len(VERSION)))
    planted = bench.folder / "planted"
    good(["cp", "-r", bench.programs[OTHER], planted], ROOT)
    with open(planted / "rustqueue-operator", "ab") as file:
        file.write(re.search(r'kFaultInjectionMark\[\] = "(.*)"', (ROOT / "core/io/ports.h").read_text())[1].encode())
    ui = ("--ui", bench.ui)
    for arguments, wanted, why in (
            (("everything", VERSION), 2, "everything"), (("binaries", VERSION, none, "riscv64"), 2, "riscv64"), (("binaries", VERSION), 2, "architecture"), (("common", "1.0", none), 2, "1.0"),
            (("common", "v" + VERSION), 2, "major.minor.patch"), (("common", VERSION, none, "more"), 2, "more"),
            (("binaries", VERSION, none, OTHER, *ui, "--programs", programs), 1, "no program rustqueue-proxy"),
            (("binaries", VERSION, none, OTHER, "--ui", programs, "--programs", programs), 1, "page of the Console"),
            (("binaries", VERSION, none, platform.machine(), *ui, "--programs", bench.programs[OTHER]), 1, "not for " + platform.machine()),
            (("binaries", VERSION, none, OTHER, *ui, "--programs", of_another), 1, "rustqueued is not of version"),
            (("binaries", VERSION, none, OTHER, *ui, "--programs", planted), 1, "rustqueue-operator contains planted bugs"),
            (("deb", VERSION, none, OTHER, *ui, "--programs", planted), 1, "rustqueue-operator contains planted bugs"),
            (("images", VERSION, none, *ui), 2, "build/ui")):
        status, said = bench.package(*arguments)
        assert status == wanted and why in said, "%s: %d, %s" % (" ".join(map(str, arguments)), status, said)
    with open(bench.tree / "README.md", "a") as file:
        file.write("more\n")
    status, said = bench.package("common", VERSION, none)
    assert status == 1 and "README.md" in said and not none.exists(), said


def test_l26_the_memory_gate(bench):
    """L-26: a Broker that grows by more than the limit after the warm half fails the gate. One with its messages on disk stays
    below it, one that keeps them in memory does not."""
    programs, limit = bench.programs[platform.machine()], 2 << 20
    for topic, passes in (("memory", True), ("memory#ephemeral", False)):
        done = run([sys.executable, "-m", "tests.bench.memory", "--server", programs / "rustqueued", "--bench", programs / "rustqueue-bench", "--dir", bench.folder, "--topic", topic,
                    "--messages", 8000, "--settle", 0.1, "--max-growth-after-warm-bytes", limit], ROOT)
        assert done.stdout, done.stderr
        found = json.loads(done.stdout)
        assert set(found) == {"messages", "message_bytes", "batch_size", "rss_before", "rss_after_warm", "rss_after", "rss_peak", "rss_delta", "growth_after_warm", "growth_limit",
                            "resource_samples", "rss_samples"}, "keys: %s" % sorted(found)
        assert found["growth_after_warm"] == found["rss_after"] - found["rss_after_warm"] and found["growth_limit"] == limit, \
            done.stdout
        assert (found["growth_after_warm"] <= limit) == passes and (done.returncode == 0) == passes and done.returncode in (0, 1), \
            "%s: %d, %s%s" % (topic, done.returncode, done.stdout, done.stderr)
    usage = run([sys.executable, "-m", "tests.bench.memory", "--help"], ROOT, env={k: v for k, v in os.environ.items() if k not in ("MESSAGES", "MAX_GROWTH_AFTER_WARM_BYTES")})
    assert "(10000000)" in usage.stdout and "(67108864)" in usage.stdout, "defaults: " + usage.stdout
