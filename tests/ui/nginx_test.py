"""The Console behind a real nginx with a login. A 502 or a 504 may come after the Console has acted, so it is no refusal."""
import contextlib, json

import pytest

from tests.cluster.relay import Relay
from tests.support import ROOT
from tests.support.ports import free_port, reachable
from tests.support.waiting import until
from tests.support.web import exchange
from tests.ui.failed import ADDRESS, World, fail_all, panel_of, shown_ids, unlock
from tests.ui.page import opened

NGINX = ROOT / "build/unpacked/usr/sbin/nginx"
LOGIN = {"username": "ann", "password": "her-password"}
# While the file `lossy` exists, a confirmation takes the way that loses its response.
CONFIG = """daemon off;
master_process off;
pid nginx.pid;
events {}
http {
  access_log off;
  %(temporary)s
  server {
    listen 127.0.0.1:%(port)d;
    auth_basic queue;
    auth_basic_user_file users;
    proxy_set_header Host $http_host;
    proxy_set_header X-Forwarded-User $remote_user;
    location / { proxy_pass http://%(console)s; }
    location ~ /apply$ {
      if (-f %(folder)s/lossy) { rewrite ^ /lossy$uri last; }
      proxy_pass http://%(console)s;
    }
    location ^~ /lossy/ {
      internal;
      proxy_read_timeout %(patience)s;
      proxy_pass http://%(lossy)s/;
    }
  }
}
"""


class Lossy(Relay):
    """Passes requests on. Instead of the response, it hangs up or says nothing."""

    def __init__(self, port, hangs_up):
        self.hangs_up = hangs_up
        super().__init__(port)

    def carry(self, connection, source, target):
        if source == "near":
            with contextlib.suppress(OSError):
                while data := connection["near"].recv(65536):
                    connection["far"].sendall(data)
        elif connection["far"].recv(1) and self.hangs_up:
            self.close(connection)


def start_nginx(world, status):
    """Returns its address."""
    assert NGINX.exists(), "`scripts/setup nginx` unpacks Debian's"
    workspace, port = world.workspace, free_port()
    lossy = Lossy(int(world.console.address.split(":")[1]), hangs_up=status == 502)
    workspace.callback(lossy.end)
    workspace.file("users", "%(username)s:{PLAIN}%(password)s\n" % LOGIN)
    config = workspace.file("nginx.conf", CONFIG % {
        "port": port, "console": world.console.address, "lossy": lossy.address, "folder": workspace.folder,
        "patience": "1s" if status == 504 else "120s",
        "temporary": " ".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))})
    workspace.run(NGINX, "-p", workspace.folder, "-c", config, "-e", "stderr").wait_until("listens", lambda: reachable(port))
    return f"127.0.0.1:{port}"


@pytest.mark.parametrize("status", [502, 504])
@pytest.mark.parametrize("verb, done, waiting", [("Retry", "Retried", [1, 1, 0]), ("Discard", "Discarded", [0, 0, 0])])
def test_a_gateway_error_is_an_unknown_outcome(browser, workspace, status, verb, done, waiting):
    world = World(workspace, flags=("--dead-letters", "--user-header", "X-Forwarded-User"))
    jobs = fail_all(world)
    front = start_nginx(world, status)
    assert exchange(front, "GET", "/api/v1/snapshot")[0] == 401
    with opened(browser, f"http://{front}/", ADDRESS, quiet=False, http_credentials=LOGIN) as page:
        panel, dialog = panel_of(page), page.get_by_role("dialog")
        unlock(page)
        panel.locator("samp").first.wait_for()
        for job in jobs[:2]:
            panel.get_by_label("Select job " + job).check()
        panel.get_by_role("button", name=verb + " selected").click()
        workspace.file("lossy", "")
        dialog.get_by_role("button", name=verb + " 2 jobs").click()
        said = dialog.get_by_role("alert").inner_text()
        assert "The outcome is unknown" in said and f"HTTP {status}" in said and "refused" not in said
        until("the Console has acted all the same", lambda: world.listed()["total"] == 4)

        (workspace.folder / "lossy").unlink()
        dialog.get_by_role("button", name=verb + " 2 jobs").click()
        panel.get_by_text(done + " 2 jobs.").wait_for()
        until("the others stay", lambda: shown_ids(panel) == jobs[2:])
    assert world.work() == waiting
    assert [json.loads(line)["fields"]["user"] for line in world.logged("admin_change")] == ["ann"] * 2  # its start and its end
