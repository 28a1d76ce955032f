"""NSQ in the layout of its own chart changes its image to ours: one image for three programs, root, 1 GiB, and 5 s to stop.

    python3 -m tests.k8s.swap [--programs build/release/bin]      on a cluster of one Node that it starts on this machine
"""
import argparse, json, pathlib, re, shutil, sys

from tests.compat import build
from tests.k8s.images import ARCHIVE, run
from tests.k8s.kube import Kube, at, need, ready, until
from tests.k8s.machine import Machine
from tests.k8s.rows import Runner, row
from tests.k8s.run import Test, refused
from tests.support import ROOT
from tests.support.report import Report

NSQ, SWAPPED = "localhost/nsq:1.3.0", "rustqueue-nsqd:newer"
MESSAGES, BATCH, CHANNELS = 100_000, 5_000, ("mail", "audit")
NSQD = "http://127.0.0.1:4151"


def stateful_set(name, port, arguments, **more):
    probe = {"httpGet": {"path": "/ping", "port": port}, "periodSeconds": 1, "timeoutSeconds": 5}
    container = {"name": name, "image": NSQ, "command": ["/" + name, *arguments], "livenessProbe": {**probe, "initialDelaySeconds": 5}, "readinessProbe": probe,
                 "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}] if more else []}
    return [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {"clusterIP": "None", "selector": {"app": name}, "ports": [{"port": port}]}},
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": {
                "serviceName": name, "selector": {"matchLabels": {"app": name}}, **more,
                "template": {"metadata": {"labels": {"app": name}}, "spec": {"terminationGracePeriodSeconds": 5, "containers": [container]}}}}]


def runs(test, name, image):
    def there():
        pod = test.kube.get("pod", name + "-0")
        return pod and ready(pod) and at(pod, "spec", "containers", 0, "image") == image
    until("%s runs %s" % (name, image), there, 240)


def shell(test, script, pod="nsqd-0"):
    return test.kube.run("exec", pod, "--", "sh", "-ec", script)


def publish(test, first, count):
    """Bodies of 1,000 bytes that begin with their number."""
    shell(test, """for at in $(seq %d %d %d); do
        awk -v at=$at 'BEGIN { p = sprintf("%%992s", "."); for (n = at; n < at + %d; n++) printf "%%07d %%s\\n", n, p }' >/tmp/batch
        wget -qO- --post-file /tmp/batch '%s/mpub?topic=orders'
    done""" % (first, BATCH, first + count - 1, BATCH, NSQD))


def version(test):
    return json.loads(shell(test, "wget -qO- %s/info" % NSQD))["version"]


@row("S1", "nsqd, nsqlookupd and nsqadmin change their image with a backlog on a 1 GiB volume, and nothing is missing", machine=True)
def image_swapped(test):
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    test.kube.apply(*stateful_set("nsqlookupd", 4161, []), *stateful_set("nsqadmin", 4171, ["-lookupd-http-address=nsqlookupd-0.nsqlookupd:4161"]),
                    *stateful_set("nsqd", 4151, ["-data-path=/data", "-broadcast-address=$(POD_IP)", "-lookupd-tcp-address=nsqlookupd-0.nsqlookupd:4160"],
                                  volumeClaimTemplates=[claim]))
    for name in ("nsqlookupd", "nsqadmin", "nsqd"):
        runs(test, name, NSQ)
    need(version(test) == "1.3.0", "the first image does not run nsqd")
    for target in ("topic/create?topic=orders", *("channel/create?topic=orders&channel=" + channel for channel in CHANNELS)):
        shell(test, "wget -qO- --post-data '' '%s/%s'" % (NSQD, target))
    publish(test, 0, MESSAGES)

    for name in ("nsqlookupd", "nsqadmin"):
        test.kube.run("set", "image", "statefulset/" + name, "%s=%s" % (name, SWAPPED))
    patch = re.search(r"^kubectl patch statefulset nsqd -p '(.*?)'", (ROOT / "docs" / "from-nsqd.md").read_text(), re.M | re.S)[1]
    test.kube.run("patch", "statefulset", "nsqd", "-p", re.sub(r'registry\.example/[^"]+', SWAPPED, patch))
    for name in ("nsqlookupd", "nsqadmin", "nsqd"):
        runs(test, name, SWAPPED)
    need("rustqueue" in version(test), "the second image does not run the Broker")
    test.note(next(line for line in test.kube.run("logs", "nsqd-0").splitlines() if "state=finished" in line).partition("state=finished ")[2])

    publish(test, MESSAGES, BATCH)
    replaced = test.kube.get("pod", "nsqd-0")["metadata"]["uid"]
    test.kube.run("delete", "pod", "nsqd-0")
    until("another Pod", lambda: at(test.kube.get("pod", "nsqd-0"), "metadata", "uid") not in (None, replaced))
    runs(test, "nsqd", SWAPPED)
    total = MESSAGES + BATCH

    def shown():
        answer = shell(test, "wget -qO- http://127.0.0.1:4171/api/topics/orders", "nsqadmin-0")
        depths = {channel["channel_name"]: channel["depth"] for channel in json.loads(answer)["channels"] or []}
        need(depths == dict.fromkeys(CHANNELS, total), "the depths are %s" % depths)
        return True
    until("nsqadmin finds the backlog through nsqlookupd", shown)
    for channel in CHANNELS:
        got = shell(test, "timeout 240 nsq_tail -lookupd-http-address 127.0.0.1:4161 -topic orders -channel %s -max-in-flight 2500 -n %d 2>/dev/null | cut -c1-7"
                    % (channel, total), "nsqlookupd-0").split()
        need(sorted(map(int, got)) == list(range(total)), "%s got %d messages, %d of them different" % (channel, len(got), len(set(got))))
    need(at(test.kube.get("pod", "nsqd-0"), "status", "containerStatuses", 0, "restartCount") == 0, "the Broker was restarted")


def make_images(folder, programs):
    """No registry is at hand, so the first image is ours with the real nsqd."""
    nsqd = pathlib.Path(build.nsq_programs()["nsqd"])
    run(ROOT / "k8s" / "images" / "build", "--nsqd", "--nsq", nsqd.parent, "--programs", programs, "--into", folder, "--tag", "newer")
    run(ARCHIVE, folder / "nsq.tar", NSQ, "--base", folder / "rustqueue-nsqd.tar", "%s=/usr/local/bin/nsqd" % nsqd)
    return folder / "nsq.tar", folder / "rustqueue-nsqd.tar"


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--programs", default=ROOT / "build" / "release" / "bin", type=pathlib.Path)
    programs, folder = parser.parse_args().programs.resolve(), ROOT / "build" / "k8s" / "swap"
    if refused():
        print("skipped: %s\n%s" % (refused(), Report(skipped=1)))
        return 0
    shutil.rmtree(folder, ignore_errors=True)
    archives, machine, kube = make_images(folder, programs), Machine(["n1"]), Kube(None, "nsq")
    try:
        machine.up(False)
        machine.load("n1", *archives)
        machine.disks(kube.namespace, megabytes=1024)
        kube.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": kube.namespace}})
        runner = Runner(Test(kube, machine, folder, programs), folder)
        runner.run(__name__, set())
        return 0 if runner.end() else 1
    finally:
        machine.down()


if __name__ == "__main__":
    sys.exit(main())
