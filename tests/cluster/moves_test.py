"""A Topic with a backlog gets a home with one edit, on real processes. sim/drills/moves.cc has the faults."""
import os, threading, time

import pytest

from tests.pull.attributes import target
from tests.support.cluster import Cluster
from tests.support.consumer import finish
from tests.support.waiting import until
from tests.support.web import exchange

pytestmark = pytest.mark.side_by_side(2)

LIMITED = 'home = {}\nchannels = [{{ name = "c", max_running = 1, max_running_per_key = 1 }}]'


class Moving(Cluster):
    def __init__(self, workspace, settings):
        self.topics_file = workspace.folder / "topics.toml"
        self.edit(settings)
        super().__init__(workspace, {"queue": {"topics_file": str(self.topics_file), "http_consumers": True}}, level=4)
        self.complete()
        until("the Brokers follow discovery", lambda: all("following_discovery" in broker.output() for broker in self.brokers))
        self.lock, self.running, self.most, self.order = threading.Lock(), 0, 0, []

    def edit(self, settings):
        self.topics_file.with_suffix(".new").write_text(f'[[topics]]\nname = "accounts"\n{settings}\n')
        os.replace(self.topics_file.with_suffix(".new"), self.topics_file)

    def move_to(self, home):
        self.edit(LIMITED.format(home))
        until("all have the file", lambda: all(b'is_home{home="%d"}' % home in each.get("/metrics")[1] for each in self.brokers))

    def publish_job(self, number):
        path = target("pub", "accounts", key="acme")
        until("the home takes it", lambda: self.proxy.post(path, b"%d" % number, want=None)[0] == 200)

    def handle(self, body):
        with self.lock:
            self.running += 1
            self.most = max(self.most, self.running)
        time.sleep(0.03)
        with self.lock:
            self.running -= 1
            self.order.append(int(body))

    def pull(self):
        names = "?topic=accounts&channel=c"
        while not self.ending.is_set():
            status, body, headers = exchange(self.proxy.address, "POST", f"/v1/receive{names}&wait=500")
            if status == 200:
                self.handle(body)
                self.proxy.post(f"/v1/finish{names}&receipt={headers['X-RustQueue-Receipt']}")

    def work(self):
        for _ in range(2):
            self.workspace.callback((worker := threading.Thread(target=self.pull)).join)
            self.workspace.callback(self.ending.set)
            worker.start()
        self.consume("accounts", "c", lambda message_id, body: self.handle(body) or finish(message_id, body))


@pytest.mark.parametrize("before", ['channels = ["c"]', LIMITED.format(3)], ids=["first", "another"])
def test_one_job_runs_at_a_time_and_the_old_ones_go_first(workspace, before):
    cluster = Moving(workspace, before)
    for number in range(60):
        cluster.proxy.post(target("pub", "accounts", key="acme"), b"%d" % number)
    assert ("home" in before) or min(cluster.depths("accounts", "c")) > 0
    cluster.move_to(1)
    for number in range(60, 70):
        cluster.publish_job(number)
    until("doctor explains the wait", lambda: b"waits for the jobs on node ID" in cluster.ctl("doctor", status=None).stdout)
    cluster.work()
    until("all jobs have run", lambda: len(cluster.order) == 70)
    assert cluster.most == 1
    assert cluster.order[60:] == list(range(60, 70)) and ("home" not in before or cluster.order == list(range(70)))


def test_a_move_back_keeps_the_order_also_through_a_restart(workspace):
    cluster = Moving(workspace, LIMITED.format(1))
    for first, home in [(0, 1), (10, 3), (20, 1)]:
        cluster.move_to(home)
        for number in range(first, first + 10):
            cluster.publish_job(number)
    assert cluster.brokers[0].channel("accounts", "c")["depth"] == 20
    cluster.brokers[0].stop()
    cluster.brokers[0].start().wait_healthy()
    cluster.work()
    until("all jobs have run", lambda: len(cluster.order) == 30)
    assert cluster.order == list(range(30))
