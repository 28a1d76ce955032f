"""The recipes for a Broker under systemd, with their own paths. Private mounts hide the machine's /etc and /var."""
import os, shutil, signal
from pathlib import Path

import pytest

from tests.docs import sandbox
from tests.support import ROOT
from tests.support.namespaces import mount

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

CONFIG, STORAGE = Path("/etc/rustqueue/rustqueue.toml"), '[storage]\ndata_path = "/var/lib/rustqueue"\n'
# It stands in for systemd. A Broker holds the lock of its directory until it has stopped.
SYSTEMCTL = """#!/bin/sh -e
case "$*" in
  "start rustqueued")
    setsid rustqueued --config /etc/rustqueue/rustqueue.toml </dev/null >/var/broker.log 2>&1 &
    echo $! >/var/broker.pid
    until curl -sf -o /dev/null http://127.0.0.1:4151/v1/health; do sleep 0.1; done ;;
  "stop rustqueued")
    kill "$(cat /var/broker.pid)"
    flock /var/lib/rustqueue/.rustqueue.lock true ;;
  *) exit 1 ;;
esac
"""


@pytest.fixture
def tree(workspace):
    if any(path.resolve().is_relative_to("/var") for path in (ROOT, workspace.folder, workspace.programs)):
        pytest.skip("a private /var would hide the test's own files")
    root = sandbox.enter(workspace, workspace.folder / "bin")
    Path(workspace.file("bin/systemctl", SYSTEMCTL)).chmod(0o755)
    sandbox.paste("scripts/dev-certs certificates", root)
    sandbox.own_etc(workspace)
    mount(workspace, Path("/var"), "-t", "tmpfs", "-o", "size=1g", "tmpfs")
    for folder in ("/var/lib/rustqueue", "/var/backups"):
        os.makedirs(folder)
    os.environ.update(sandbox.relaxed_disk_limits(), RUSTQUEUE_TOKEN_FILE="/etc/rustqueue/admin.token")
    sandbox.screen(sandbox.block("docs/operations/security.md", "admin.token"), root)
    return root


@pytest.mark.parametrize("backup", [sandbox.block("docs/operations/backup.md", "systemctl stop rustqueued\n"),
                                    sandbox.block("docs/operations/backup.md", "drain()")], ids=["stopped", "drained"])
def test_a_backup_is_restored(workspace, tree, backup):
    CONFIG.write_text(STORAGE + '[security]\nadmin_token_file = "/etc/rustqueue/admin.token"\n')
    sandbox.paste("systemctl start rustqueued", tree)
    workspace.callback(sandbox.paste, "systemctl stop rustqueued", tree)
    sandbox.paste("curl -d before 'http://127.0.0.1:4151/pub?topic=orders'", tree)
    sandbox.screen(backup, tree, ADMIN_TOKEN=CONFIG.with_name("admin.token").read_text().strip())
    sandbox.paste("curl -d after 'http://127.0.0.1:4151/pub?topic=orders'", tree)
    [copy] = Path("/var/backups").iterdir()
    assert copy.stat().st_mode & 0o007 == 0, "other users can read the backup"
    sandbox.screen(sandbox.block("docs/operations/backup.md", "chown").replace("rustqueue-DATE", copy.name), tree)
    assert sandbox.paste("rustqueuectl peek orders --raw --brokers 127.0.0.1:4151", tree) == "before\n"


def test_a_long_job_ends_the_drained_backup_and_the_broker_serves_again(workspace, tree):
    CONFIG.write_text(STORAGE)
    sandbox.paste("systemctl start rustqueued", tree)
    workspace.callback(sandbox.paste, "systemctl stop rustqueued", tree)
    publish = "curl -d job 'http://127.0.0.1:4151/pub?topic=videos'"
    sandbox.paste(publish, tree)
    assert sandbox.paste("curl -X POST 'http://127.0.0.1:4151/v1/receive?topic=videos&channel=c&lease=900000&wait=20000'", tree) == "job"
    with pytest.raises(AssertionError, match="exit status 1 of(?s:.*)not found"):
        sandbox.screen("sleep() { :; }\n" + sandbox.block("docs/operations/backup.md", "drain()"), tree)
    assert not any(Path("/var/backups").iterdir()) and sandbox.paste(publish, tree) == "OK"


def test_mutual_tls(tree):
    """With the keys of the security page, the worker of its own page gets a message, and doctor finds nothing open."""
    CONFIG.write_text(STORAGE + sandbox.listing("docs/operations/tls.md", "toml", "require-verify"))
    for name in ("ca.pem", "node-1.pem", "node-1.key"):
        shutil.copy(tree / "certificates" / name, CONFIG.parent)
        shutil.copy(tree / "certificates" / name, tree / name.replace("node-1", "worker"))
    for name in ("publish", "registry", "console"):
        CONFIG.with_name(name + ".token").write_text(name)
    (tree / "secret").write_text("unused")
    (tree / "bill.sh").write_text('#!/bin/sh\necho "billed $(cat)"\n')
    (tree / "bill.sh").chmod(0o755)
    ctl = "rustqueuectl --lookup 127.0.0.1:4161 --publish-token-file /etc/rustqueue/publish.token --console-token-file /etc/rustqueue/console.token "
    discovery = "rustqueue-discovery --brokers 127.0.0.1:4151 --registry-token-file /etc/rustqueue/registry.token"
    with sandbox.terminal(f"rustqueued --config {CONFIG}", tree, "serving"), sandbox.terminal(discovery, tree, " ready"):
        sandbox.paste(ctl + "pub orders hello", tree)
        with sandbox.terminal(sandbox.block("docs/guides/other-languages.md", "--tls-ca"), tree, "billed hello", -signal.SIGINT):
            assert "security" not in sandbox.paste(ctl + "doctor --interval 1s 2>&1", tree)
