"""`max_running_per_key` with real workers, and what it tells the people on call. `scripts/bench keys` has the large sizes."""
import json, shlex

import pytest

from tests.pull import calls
from tests.pull.attributes import TRACE, Sent, publish, publish_batch, sent_as
from tests.pull.key_ledger import KeyedCluster
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(3)


@pytest.fixture
def keyed(workspace):
    return KeyedCluster(workspace)


def test_no_jobs_of_a_key_overlap_or_overtake_through_retries_and_rolling_restarts(keyed):
    keyed.fill(4000, keys=40)
    assert keyed.work(keyed.roll, times=2) > 0 and keyed.ledger.retries > 0
    assert (keyed.ledger.overlaps, keyed.ledger.overtakers, keyed.ledger.late_repeats) == ([], [], [])


def test_no_kill_repeats_a_job_whose_successor_has_started(keyed):
    keyed.fill(4000, keys=40)
    assert keyed.work(keyed.kill_home, times=3) > 0
    assert (keyed.ledger.overlaps, keyed.ledger.overtakers, keyed.ledger.late_repeats) == ([], [], [])


def test_rustqueuectl_lists_retries_and_skips_a_blocking_job(keyed):
    def fail(error):
        [job] = calls.receive(proxy, max=10)
        calls.post(proxy, "requeue", error, receipt=job.receipt, defer=3_600_000)
        return job
    proxy = keyed.proxies[0]
    keyed.home.restart({"security": {"open_bodies": True}}).wait_healthy()
    assert b"is blocked" in keyed.ctl("keys", "blocked", "orders", "billing", "-o", "table").stdout
    publish_batch(proxy, line := [Sent(b"%d" % number, "Zoë <b>") for number in range(3)])
    job = fail(b"first error")
    [row] = json.loads(keyed.ctl("keys", "blocked", "orders", "billing", "-o", "json").stdout)["jobs"]
    assert [row[name] for name in ("key", "id", "attempts", "waiting", "error")] == ["Zoë <b>", job.id, 1, 2, "first error"]
    keyed.ctl("keys", "retry", "orders", "billing", job.id)
    assert fail(b"second error").id == job.id
    assert b"blocks no key" in keyed.ctl("keys", "skip", "orders", "billing", f"{int(job.id, 16) + 1:016x}", status=1).stderr
    keyed.ctl("keys", "skip", "orders", "billing", job.id)
    assert sent_as(calls.receive(proxy, max=10)) == line[1:2]
    assert b"second error" in keyed.ctl("dead-letters", "list", "orders", "billing").stdout
    assert b"blocks no key" in keyed.ctl("keys", "retry", "orders", "billing", job.id, status=1).stderr
    assert b"no Broker has the Channel orders/biling" in keyed.ctl("keys", "blocked", "orders", "biling", status=1).stderr


def test_doctor_names_a_job_that_blocks_its_key_and_nothing_names_the_key(keyed):
    def blocked():
        report = json.loads(keyed.ctl("doctor", "--grace", "1s", "--interval", "1s", "-o", "json", status=None).stdout)
        return [each for each in report["findings"] if each["code"] == "key_blocked"]
    key, proxy, home = "Zoë Confidential", keyed.proxies[0], keyed.home
    home.request("PUT", "/config/log_level", b"debug")
    line = [Sent(b"%d" % number, key, TRACE) for number in range(4)]
    publish_batch(proxy, line)
    for delay_ms in (0, 0, 3_600_000):
        [job] = calls.receive(proxy, max=10)
        assert sent_as([job]) == line[:1] and calls.report_one(proxy, "requeue", job, defer=delay_ms) == 200
    publish(proxy, other := Sent(b"passes", "another"))
    [passing] = calls.receive(proxy, max=10)
    assert sent_as([passing]) == [other] and calls.report_one(proxy, "finish", passing) == 200

    wanted = {"max_running_per_key": 1, "limited_by": "max_running_per_key", "waiting_for_key": 3,
              "key_blocker_id": job.id, "key_blocker_attempts": 3, "key_blocker_waiting": 3}
    assert {name: keyed.channel().get(name) for name in wanted} == wanted
    assert home.metric('rustqueue_channel_waiting_for_key{topic="orders",channel="billing"}') == 3
    [finding] = until("doctor reports it", blocked)
    assert finding["subject"] == "orders/billing" and job.id in json.dumps(finding)
    assert job.id in keyed.ctl(*shlex.split(finding["fix"])[1:]).stdout.decode()
    shown = [json.dumps(finding), *(home.get(path)[1].decode() for path in ("/v1/stats", "/stats?format=json"))]

    home.post(f"/v1/dead-letters/move?topic=orders&channel=billing&id={job.id}")
    assert sent_as(calls.receive(proxy, max=10)) == line[1:2]
    assert not blocked()

    for server in (proxy, *keyed.brokers):  # Refusals are what gets logged.
        for message, want in ((Sent(b"x", key + "\n"), 400), (Sent(b"", key), 400)):
            shown.append(publish(server, message, want=want)[1].decode())
    shown.append(publish(keyed.brokers[0], line[0], want=429)[1].decode())
    shown.append(publish(proxy, Sent(b"x", key, "no trace"), want=200)[1].decode())
    for server in (proxy, *keyed.discoveries, *keyed.brokers):
        shown.append(server.get("/metrics")[1].decode())
        server.stop()
    shown += [path.read_text() for path in keyed.folder.glob("*.log")]
    assert not [text for text in shown if "Confidential" in text]
