"""Producers that publish steadily and never retry, and the rolling restart that they must not notice."""
import http.client, os, subprocess, threading, time

from tests.support.waiting import until


class Producer:
    def __init__(self, topic):
        self.topic, self.acknowledged, self.errors, self.ending = topic, [], [], False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def wait_for_more(self):
        count = len(self.acknowledged)
        until("%s publishes (errors: %s)" % (self.topic, self.errors[-3:]), lambda: len(self.acknowledged) > count + 5)

    def end(self):
        self.ending = True
        self.thread.join()


class LibraryProducer(Producer):
    def __init__(self, topic, argv, port):
        self.process = subprocess.Popen([*argv, "--tcp", "127.0.0.1:%d" % port, "--topic", topic], stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        super().__init__(topic)

    def run(self):
        for line in self.process.stdout:
            if line.endswith("\n"):
                (self.acknowledged if line.startswith(self.topic + ".") else self.errors).append(line.strip())

    def end(self):
        self.process.kill()
        self.process.wait()
        super().end()


class HttpProducer(Producer):
    def __init__(self, topic, port, headers=None):
        self.headers = headers or {}
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        super().__init__(topic)

    def run(self):
        while not self.ending:
            body = "%s.%d" % (self.topic, len(self.acknowledged) + len(self.errors))
            try:
                self.connection.request("POST", "/pub?topic=" + self.topic, body, self.headers)
                text = self.connection.getresponse().read()
            except (OSError, http.client.HTTPException) as e:
                self.connection.close()
                text = repr(e)
            self.acknowledged.append(body) if text == b"OK" else self.errors.append(text)
            time.sleep(0.02)


def client_ports(port):
    """The local ports of all established connections to `port`. Some libraries reconnect without a word, and this shows it."""
    rows = [line.split() for table in ("tcp", "tcp6") if os.path.exists("/proc/net/" + table) for line in open("/proc/net/" + table)]
    return {row[1].split(":")[1] for row in rows if row[2].endswith(":%04X" % port) and row[3] == "01"}


def metric(cluster, name):
    return cluster.proxy.metric("rustqueue_proxy_" + name)


def restart_each_broker(cluster):
    """As the operator does it: drain, wait until the proxies know, stop, start."""
    for broker in cluster.brokers:
        broker.drain()
        cluster.proxy.wait_for_brokers(len(cluster.brokers) - 1)
        broker.stop()
        broker.restart()
        cluster.proxy.wait_for_brokers(len(cluster.brokers))
