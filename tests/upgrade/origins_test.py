"""Original IDs and errors of dead letters, across a rollback."""
import json, subprocess

from tests.support.waiting import until

NAMES = "?topic=t&channel=c"
CONFIG = {"security": {"open_bodies": True}}


def letters(server):
    return json.loads(server.get("/v1/dead-letters" + NAMES)[1])["messages"]


def test_origins_and_errors_survive_a_rollback_and_the_next_upgrade(versions, workspace):
    def run(programs):
        return workspace.broker(CONFIG, program=programs / "rustqueued", level=3).wait_ready()

    def fail_once(server, error):
        ctl = [workspace.programs / "rustqueuectl", "--brokers", server.address]
        subprocess.run([*ctl, "consume", "t", "c", "--count", "1", "--reject", error, "--", "sh", "-c", f"exit {error}"],
                       capture_output=True, timeout=60, check=False)
        return until("it is a letter", lambda: letters(server))

    with run(versions.new) as server:
        server.create("t", "c")
        original = json.loads(server.post("/pub?topic=t&ids=true", b"job")[1])["first_id"]
        fail_once(server, "7")
        server.stop()
    with run(versions.old) as server:
        assert [(row["first_id"], row["error"]) for row in letters(server)] == [(original, "exit status 7")]
        server.post(f"/v1/dead-letters/redrive-ids{NAMES}&id={original}")
        fail_once(server, "8")
        server.stop()
    with run(versions.new) as server:
        assert [(row["first_id"], row["error"]) for row in letters(server)] == [(original, "exit status 8")]
        server.post(f"/v1/dead-letters/redrive-ids{NAMES}&id={original}")
        assert json.loads(server.post("/topic/cancel?topic=t&id=" + original)[1])["results"][0]["result"] == "cancelled"
        assert server.channel("t", "c")["depth"] == 0
