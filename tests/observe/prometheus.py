"""/metrics under the eyes of Debian's prometheus: promtool's lint, and a real server that scrapes it."""
import json, os, subprocess, time, urllib.parse, urllib.request

from tests.support.ports import free_port
from tests.support.program import Program

# Names that are contract although promtool dislikes them: gauges that end in _total.
KNOWN = {"rustqueue_topic_messages_total", "rustqueue_channel_depth_total", "rustqueue_channel_in_flight_total",
         "rustqueue_channel_deferred_total", "rustqueue_channel_ack_gap_total"}


def lint(text):
    """What `promtool check metrics` says beyond the known names."""
    done = subprocess.run(["promtool", "check", "metrics"], input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
    said = done.stdout.decode().splitlines()
    return [line for line in said if line.strip() and not (line.split()[0] in KNOWN and 'should not have "_total" suffix' in line)]


class Prometheus(Program):
    def __init__(self, directory, targets):
        """`targets`: the address and the labels of each."""
        port = free_port()
        self.url = "http://127.0.0.1:%d" % port
        path = os.path.join(directory, "prometheus.yml")
        with open(path, "w") as file:
            job = {"job_name": "rustqueue", "static_configs": [{"targets": [address], "labels": labels} for address, labels in targets]}
            json.dump({"global": {"scrape_interval": "1s"}, "scrape_configs": [job]}, file)
        super().__init__(directory, "prometheus", ["prometheus", "--config.file=" + path, "--storage.tsdb.path=tsdb",
                                                   "--web.listen-address=127.0.0.1:%d" % port])

    def query(self, text):
        with urllib.request.urlopen(self.url + "/api/v1/query?query=" + urllib.parse.quote(text), timeout=60) as answer:
            return json.load(answer)["data"]["result"]

    def wait_for(self, text, seconds=240):
        """The value of a series once it is there; None when it never came."""
        end = time.monotonic() + seconds
        while time.monotonic() < end and self.process.poll() is None:
            try:
                result = self.query(text)
                if result:
                    return float(result[0]["value"][1])
            except OSError:
                pass
            time.sleep(0.2)
        return None
