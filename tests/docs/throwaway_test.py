"""`rustqueued --dev`, its page of the manual and its example."""
import json, os, re, shutil, subprocess
from pathlib import Path

import pytest

from tests.docs import sandbox
from tests.support.consumer import consume
from tests.support.namespaces import mount
from tests.support.server import Server
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)


@pytest.fixture(scope="module", autouse=True)
def tree(shared):
    return sandbox.enter(shared)


class Throwaway(Server):
    def __init__(self, workspace, name="dev", wrapper=(), **variables):
        self.listen_at()
        self.scratch = workspace.folder / "tmp"
        self.scratch.mkdir(exist_ok=True)
        super().__init__(workspace.folder, name, [workspace.programs / "rustqueued", "--dev"], wrapper=wrapper, env={
            "TMPDIR": str(self.scratch), "RUSTQUEUE_TCP_ADDRESS": self.tcp_address, "RUSTQUEUE_HTTP_ADDRESS": self.address, **variables})
        workspace.enter_context(self).wait_healthy()
        self.home = Path(re.search(r'data_path="(.*?)"', until("it logs", self.output))[1]).parent

    def ctl(self, *arguments):
        return subprocess.run(["rustqueuectl", "--brokers", self.address, *arguments], check=True, capture_output=True).stdout

    def peek(self, headers=None):
        status, body = self.request("GET", "/v1/peek?topic=t", headers=headers)
        return json.loads(body)["bodies"] if status == 200 else status


def test_the_page(tree):
    with sandbox.terminal(sandbox.block("docs/guides/testing.md", "rustqueued --dev"), tree, "serving"):
        assert sandbox.screen(sandbox.block("docs/guides/testing.md", "topic empty"), tree).startswith("OK\nhello\n")
        listening = [line.split()[1] for name in ("tcp", "tcp6") for line in Path("/proc/net", name).read_text().splitlines()
                     if line.split()[3] == "0A"]
        assert sorted(listening) == ["0100007F:%X" % port for port in (4150, 4151)]


def test_the_first_run_of_the_install_page(tree):
    sandbox.screen(sandbox.block("docs/install.md", "--dev"), tree)


def test_it_stops_while_a_message_is_held_and_leaves_nothing(workspace):
    broker = Throwaway(workspace, POD_NAME="runner-abcde", RUSTQUEUE_DEFAULT_DATA_PATH=str(workspace.folder / "usual"))
    with broker.connect() as client:
        client.pub("t", b"held")
        client.subscribe("t", "c", 1)
        assert client.message()
        broker.process.terminate()
        assert broker.wait(20) == 0 and "grace_expired" not in broker.output()
    assert not list(broker.scratch.iterdir()) and not (workspace.folder / "usual").exists()


def test_an_emptied_Topic_leaks_nothing(workspace):
    broker = Throwaway(workspace)
    for test in range(5):
        broker.create("t", "c%d" % test)
        broker.publish("t", ["%d-%d" % (test, number) for number in range(3)])
        with broker.connect() as client:
            client.subscribe("t", "c%d" % test, 1)
            assert client.take(1) == [b"%d-0" % test]
        broker.ctl("topic", "empty", "t", "--yes")
    broker.publish("t", ["last"])
    assert [message.body for message in consume(broker.tcp, "t", "c0", 1)] == [b"last"]


def test_only_the_directory_of_a_killed_one_is_removed_by_the_next(workspace):
    killed, running = Throwaway(workspace, "killed"), Throwaway(workspace, "running")
    killed.kill()
    copy = shutil.copytree(killed.home, killed.scratch / "rustqueue-dev-copied")
    after = Throwaway(workspace, "after")
    assert set(after.scratch.iterdir()) == {running.home, after.home, copy}
    running.publish("t", ["still there"])


def test_it_carries_more_than_its_small_volume_holds(workspace):
    mount(workspace, workspace.folder / "tmp", "-t", "tmpfs", "-o", "size=64m", "tmpfs")
    broker = Throwaway(workspace)
    with broker.connect() as client:
        client.subscribe("t", "c", 1)
        for _ in range(200):
            until("there is room", lambda: broker.post("/pub?topic=t", b"x" * (1 << 20), want=None)[0] == 200)
            client.take(1)


def test_it_works_on_a_read_only_root_as_in_a_container(workspace):
    """Only its own view of /tmp becomes read-only, and it gets a /dev/shm of its own."""
    prepare = 'mount --rbind /tmp /tmp && mount -o remount,bind,ro /tmp && mount -t tmpfs -o size=64m tmpfs /dev/shm && exec "$@"'
    broker = Throwaway(workspace, wrapper=["unshare", "--mount", "sh", "-c", prepare, "sh"], TMPDIR="")
    broker.publish("t", ["x"])
    assert broker.home.parent == Path("/dev/shm")
    broker.stop()


def test_bodies_need_the_credentials_that_are_configured(workspace):
    secured = Throwaway(workspace, "token", RUSTQUEUE_SECURITY_ADMIN_TOKEN_FILE=workspace.file("token", "the admin"))
    secured.publish("t", ["x"])
    assert (secured.peek(), secured.peek({"Authorization": "Bearer the admin"})) == (401, True)
    behind_auth = Throwaway(workspace, "auth", RUSTQUEUE_SECURITY_AUTH_HTTP_ADDRESSES=secured.address)
    assert behind_auth.peek() == 401


@pytest.mark.parametrize("words, config, variables, named", [
    ((), "", {"RUSTQUEUE_DATA_PATH": "data"}, "storage.data_path"),
    ((), 'storage.data_path = "data"', {}, "storage.data_path"),
    ((), "", {"RUSTQUEUE_NSQD_DATA_PATH": "data"}, "storage.nsqd_data_path"),
    ((), "", {"RUSTQUEUE_BROKER_DISCOVERY_URLS": "127.0.0.1:4161"}, "node.discovery_urls"),
    ((), 'network.nsqlookupd_tcp_addresses = ["127.0.0.1:4160"]', {}, "network.nsqlookupd_tcp_addresses"),
    (("--import-nsqd", "data"), "", {}, "excludes"),
    ((), "", {"TMPDIR": "missing"}, "set TMPDIR")])
def test_it_refuses_what_could_touch_real_data(workspace, words, config, variables, named):
    kept = workspace.file("data/precious", "x")
    done = subprocess.run(["rustqueued", "--dev", "--config", workspace.file("c.toml", config), *words], cwd=workspace.folder,
                          env=os.environ | variables, capture_output=True, text=True, timeout=60)
    assert done.returncode != 0 and named in done.stderr, done
    assert list(Path(kept).parent.iterdir()) == [Path(kept)]


def test_it_registers_with_no_nsqlookupd_later_either(workspace):
    status, body = Throwaway(workspace).request("PUT", "/config/nsqlookupd_tcp_addresses", b'["127.0.0.1:4160"]')
    assert status == 400 and b"--dev" in body
