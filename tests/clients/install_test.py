"""Installs each library into an empty project outside the tree, as its README says, and runs the README's programs there."""
import os, re, shutil, signal, subprocess, sys

import pytest

from tests.compat import build
from tests.lint.libraries import typescript_tools
from tests.support import ROOT
from tests.support.program import Program

pytestmark = pytest.mark.side_by_side(3)

VERSION = (ROOT / "version.txt").read_text().strip()
# Packs the libraries as scripts/package does, which itself needs a whole clean commit.
PACK = """import assets, pathlib
assets.ROOT = pathlib.Path(%r)
for name, content in assets.client_libraries(%r).items(): pathlib.Path(name).write_bytes(content)"""


def listing(library, language, words):
    text = (ROOT / "clients" / library / "README.md").read_text()
    [found] = [each for each in re.findall(rf"(?ms)^```{language}\n(.*?)^```$", text) if words in each]
    return found


class Project:
    def __init__(self, workspace):
        self.workspace, self.clone, self.folder = workspace, workspace.folder / "clone", workspace.folder / "project"
        self.folder.mkdir()
        shutil.copytree(ROOT / "clients", self.clone / "clients", ignore=shutil.ignore_patterns("node_modules", "__pycache__"))
        self.env = {"CLONE": str(self.clone), "URL": self.clone.as_uri(), "GOFLAGS": "-buildvcs=false", "GOTOOLCHAIN": "local",
                    "PATH": os.pathsep.join(map(str, (self.folder / "venv/bin", workspace.programs, os.environ["PATH"])))}
        self.run('cd "$CLONE"; git init -q; git add -A; git -c user.name=test -c user.email=test@localhost commit -qm all')

    def run(self, script):
        done = subprocess.run([*build.MEMORY_LIMIT, "bash", "-ec", script], cwd=self.folder, env=os.environ | self.env, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600)
        assert done.returncode == 0, script + "\n" + done.stdout[-3000:]
        return done.stdout

    def write(self, name, text):
        (self.folder / name).write_text(text)

    def pack_assets(self):
        subprocess.run([sys.executable, "-B", "-c", PACK % (str(self.clone), VERSION)], cwd=self.folder, check=True,
                       env=os.environ | {"PYTHONPATH": str(ROOT / "scripts/release")})

    def handles_its_job(self, *argv):
        """The project must no longer need the clone."""
        shutil.rmtree(self.clone)
        broker = self.workspace.broker().wait_ready()
        with Program(self.folder, "program", [*build.MEMORY_LIMIT, *argv], env=self.env | {"RUSTQUEUE_URL": "http://" + broker.address}) as program:
            program.wait_until("handles its job", lambda: "sending to ada@example.com" in program.output())
            program.process.send_signal(signal.SIGTERM)
            assert program.wait() == 0
        assert broker.channel("emails", "sender")["depth"] == 0


@pytest.fixture
def project(workspace):
    return Project(workspace)


@pytest.mark.parametrize("source", ["folder", "git", "wheel"])
def test_python(project, source):
    project.run(f"{sys.executable} -m venv venv")
    project.pack_assets()
    install = {"folder": listing("python", "sh", "$CLONE"), "git": listing("python", "sh", "git+"), "wheel": "pip install --no-index *.whl"}
    project.run(install[source])
    assert list(project.folder.glob("venv/lib/*/site-packages/rustqueue/py.typed"))
    project.write("main.py", listing("python", "python", "def send"))
    project.handles_its_job("python", "main.py")
    project.write("main_test.py", listing("python", "python", "def test_") + "test_a_job_arrives()\n")
    assert project.run("python -W error main_test.py") == ""


@pytest.mark.parametrize("source", ["folder", "tarball"])
def test_typescript(project, source):
    project.write("package.json", '{"type": "module"}')
    project.write(".npmrc", "audit=false\nfund=false\noffline=true\n")
    project.pack_assets()
    project.run(listing("typescript", "sh", "npm pack") if source == "folder" else f"npm install ./rustqueue-node-{VERSION}.tgz")
    project.write("main.js", listing("typescript", "js", "sending to"))
    project.handles_its_job("node", "main.js")
    project.write("main.test.js", listing("typescript", "js", "startBroker"))
    assert re.search(r"pass 1\n", project.run("node --test main.test.js"))

    project.write("typed.ts", listing("typescript", "ts", "deliver") + """
        import { startBroker } from 'rustqueue/testing';
        const ids: string[] = await (await startBroker()).client.publishMany('a', ['b', new Uint8Array(1)]);
        queue.batchWorker({ topics: 'a', channel: 'b', size: 5 }, async (jobs) => new Map(jobs.map((job) => [job.id, new Error()])));
        queue.batchWorker({ topics: 'a', channel: 'b' }, async () => {});
        // @ts-expect-error
        queue.batchWorker({ topics: 'a', channel: 'b' }, () => ids);
        // @ts-expect-error
        queue.worker({ topics: 'a' }, (job) => job.id);
        // @ts-expect-error
        queue.worker({ topics: 'a', channel: 'b' }, (job) => job.json().field);
    """)
    project.run(f"{typescript_tools() / 'tsc'} --strict --noEmit --module nodenext typed.ts")


def test_typescript_in_jest_and_commonjs(project):
    project.write("package.json", "{}")
    project.write(".npmrc", "audit=false\nfund=false\n")
    project.run(listing("typescript", "sh", "npm pack") + "npm install --ignore-scripts --prefer-offline jest@30.2.0")
    project.write("main.test.js", """
        const { startBroker } = require('rustqueue/testing');
        test('a job arrives', async () => {
          const { client, stop } = await startBroker();
          const done = new AbortController();
          await client.publish('emails', new Uint8Array([1]));
          await client.worker({ topics: 'emails', channel: 'sender' }, (job) => done.abort(job.body[0])).run({ signal: done.signal });
          await stop();
          expect(done.signal.reason).toBe(1);
        }, 60_000);
    """)
    assert "1 passed" in project.run("npx jest")
    project.write("typed.ts", "import { Client } from 'rustqueue'; import { startBroker } from 'rustqueue/testing'; void [Client, startBroker];")
    project.run(f"{typescript_tools() / 'tsc'} --strict --noEmit --module commonjs --target es2022 --typeRoots none typed.ts")


def test_golang(project):
    project.write("main.go", listing("go", "go", "func main"))
    project.write("main_test.go", listing("go", "go", "rustqueuetest"))
    project.run("go mod init shop\n" + listing("go", "sh", "go mod edit") + 'mv "$CLONE" away; go build -o main .; mv away "$CLONE"')
    project.handles_its_job(project.folder / "main")
    assert project.run("go test -count=1 .").startswith("ok")
