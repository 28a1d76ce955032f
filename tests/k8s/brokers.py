"""What the Brokers have got, whatever the values and the status say."""
import json
from typing import Any

from tests.k8s.kube import at, need

HIGHEST_LEVEL = 4


def need_level(test: Any, level: int, brokers: int) -> None:
    """Reads the volumes themselves."""
    levels = []
    for pod in test.queue.brokers():
        claim = test.kube.get("pvc", "data-" + pod["metadata"]["name"])
        path = at(test.kube.get("pv", claim["spec"]["volumeName"]), "spec", "local", "path")
        stored = json.loads(test.machine.node("enter", pod["spec"]["nodeName"], "cat", path + "/COMPATIBILITY"))
        levels.append((stored["active_writer_feature_level"], stored["minimum_reader_feature_level"]))
    need(levels == [(level, level)] * brokers, "the volumes have the levels %s" % levels)
    need(test.queue.status()["activeStorageFeatureLevel"] == level, "the status has another level")


def need_pulling(test: Any, is_on: bool) -> None:
    for broker in test.queue.uids():
        status, said = test.clients.ask("http://%s.rustqueue-brokers:4151/v1/receive?topic=idle&channel=idle&wait=0" % broker, "POST")
        is_off = status == 403 and "queue.http_consumers" in str(said)
        need(status in (200, 204) if is_on else is_off, "%s responds to a receive with %d %s" % (broker, status, said))
