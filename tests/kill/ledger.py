"""What was published, delivered and finished on one data directory, and the rules that must hold through every SIGKILL.

    K1  a publish that was answered OK is delivered to every Channel
    K2  what is delivered was published, byte for byte, and a message id never stands for two messages
    K3  a message whose FIN was durable is never delivered to that Channel again. A consumer at RDY 1 knows: the next message
        arrives only when the FIN before it gave its credit back, and that is after its barrier
    K4  the timestamp of a message never changes, and it is delivered with at least attempt 1
    K5  after each kill `rustqueued --verify` and v7decode.py find nothing wrong with the directory
"""
import threading

TOPICS, CHANNELS = ("alpha", "beta"), ("first", "second")


class Ledger:
    def __init__(self):
        self.lock = threading.Lock()
        self.attempted, self.acknowledged = {}, {}          # topic -> bodies
        self.by_id, self.by_body = {}, {}                   # (topic, id) -> (body, timestamp), and back
        self.finished, self.delivered = {}, {}              # (topic, channel) -> ids, bodies
        self.findings = []
        self.stopping = False                               # the Broker was told to stop, and may refuse publishes
        for t in TOPICS:
            self.attempted[t], self.acknowledged[t] = set(), set()
            for c in CHANNELS:
                self.finished[t, c], self.delivered[t, c] = set(), set()

    def find(self, what):
        with self.lock:
            self.findings.append(what)

    def attempt(self, topic, bodies):
        with self.lock:
            self.attempted[topic].update(bodies)

    def acknowledge(self, topic, bodies):
        with self.lock:
            self.acknowledged[topic].update(bodies)

    def deliver(self, topic, channel, message):
        id_, stamp, attempts, body = message
        where = "%s/%s %s" % (topic, channel, id_)
        with self.lock:
            if body not in self.attempted[topic]:
                self.findings.append("K2 %s: body %r was never published" % (where, body[:40]))
            known = self.by_id.setdefault(id_, (topic, body, stamp))
            if known[:2] != (topic, body):
                self.findings.append("K2 %s: the id stood for %r of %s before" % (where, known[1][:40], known[0]))
            elif known[2] != stamp:
                self.findings.append("K4 %s: timestamp %d was %d" % (where, stamp, known[2]))
            if self.by_body.setdefault((topic, body), id_) != id_:
                self.findings.append("K2 %s: body %r had id %s before" % (where, body[:40], self.by_body[topic, body]))
            if id_ in self.finished[topic, channel]:
                self.findings.append("K3 %s: delivered after a durable FIN" % where)
            if attempts < 1:
                self.findings.append("K4 %s: attempts %d" % (where, attempts))
            self.delivered[topic, channel].add(body)

    def finish(self, topic, channel, id_):
        with self.lock:
            self.finished[topic, channel].add(id_)

    def missing(self):
        return [(t, c, b) for t in TOPICS for c in CHANNELS for b in sorted(self.acknowledged[t] - self.delivered[t, c])]
