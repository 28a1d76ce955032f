"""Runs the manual's recipe for NSQ's Helm chart on the stand-in in nsq_chart/. HELM=helm4 uses Helm 4.

    python3 -m tests.k8s.swap [--programs build/release/bin]      on a cluster of one Node that it starts on this machine
"""
import argparse, json, pathlib, re, shlex, shutil, sys
from datetime import datetime

from tests.compat import build
from tests.k8s import manual
from tests.k8s.images import ARCHIVE, run
from tests.k8s.kube import Kube, at, need, ready, until
from tests.k8s.machine import Machine
from tests.k8s.rows import Runner, row
from tests.k8s.run import Test, refused
from tests.support import ROOT
from tests.support.report import Report

PAGE, CHART = "docs/from-nsqd.md", ROOT / "tests" / "k8s" / "nsq_chart"
NSQ, SWAPPED = "localhost/nsq:1.3.0", "registry.example/rustqueue-nsqd:" + (ROOT / "version.txt").read_text().strip()
MESSAGES, BATCH, CHANNELS = 100_000, 5_000, ("mail", "audit")
NSQD = "http://127.0.0.1:4151"
FIRST, SECOND = "shop-nsqd-1", "shop-nsqd-0"  # in the order of a rollout; the first has the backlog


def paste(test, commands):
    manual.paste(test, "RELEASE=shop CHART=%s NSQD=shop-nsqd\n%s" % (shlex.quote(str(CHART)), commands))


def all_run(test, image, revision=None):
    def there():
        found = [(at(pod, "spec", "containers", 0, "image"), at(pod, "metadata", "annotations", "revision"))
                 for pod in test.kube.list("pods") if ready(pod)]
        return found == [(image, revision)] * 4
    until("all Pods run " + image, there, 240, pause=1)


def shell(test, script, pod=FIRST):
    return test.kube.run("exec", pod, "--", "sh", "-ec", script)


def publish(test, first, count):
    """Bodies of 1,000 bytes that begin with their number."""
    shell(test, """for at in $(seq %d %d %d); do
        awk -v at=$at 'BEGIN { p = sprintf("%%992s", "."); for (n = at; n < at + %d; n++) printf "%%07d %%s\\n", n, p }' >/tmp/batch
        wget -qO- --post-file /tmp/batch '%s/mpub?topic=orders'
    done""" % (first, BATCH, first + count - 1, BATCH, NSQD))


def version(test):
    return json.loads(shell(test, "wget -qO- %s/info" % NSQD))["version"]


@row("S1", "the recipe swaps one nsqd after the other, with a backlog on a 1 GiB volume", machine=True)
def image_swapped(test):
    paste(test, 'helm install "$RELEASE" "$CHART"')
    all_run(test, NSQ)
    need(version(test) == "1.3.0", "the first image does not run nsqd")
    for target in ("topic/create?topic=orders", *("channel/create?topic=orders&channel=" + channel for channel in CHANNELS)):
        shell(test, "wget -qO- --post-data '' '%s/%s'" % (NSQD, target))
    publish(test, 0, MESSAGES)

    (manual.clone(test) / "values.yaml").write_text(re.search(r"^```yaml\n(image:.*?)^```", (ROOT / PAGE).read_text(), re.M | re.S)[1])
    paste(test, manual.block(PAGE, "helm upgrade"))
    all_run(test, SWAPPED)
    need("rustqueue" in version(test), "the second image does not run the Broker")
    finished = next(line for line in test.kube.run("logs", "--timestamps", FIRST).splitlines() if "state=finished" in line)
    imported = datetime.fromisoformat(finished.split()[0]).replace(microsecond=0)
    replaced = datetime.fromisoformat(test.kube.get("pod", SECOND)["metadata"]["creationTimestamp"])
    need(imported <= replaced, "the second Pod was replaced at %s, but the first imported until %s" % (replaced, imported))
    test.note(finished.partition("state=finished ")[2])


@row("S2", "the next helm upgrade replaces every Pod and keeps the image, and no message is missing", machine=True)
def upgraded_again(test):
    publish(test, MESSAGES, BATCH)
    paste(test, 'helm upgrade "$RELEASE" "$CHART" -f values.yaml --set podAnnotations.revision=next')
    all_run(test, SWAPPED, "next")
    total = MESSAGES + BATCH

    def shown():
        answer = shell(test, "wget -qO- http://127.0.0.1:4171/api/topics/orders", "shop-nsqadmin-0")
        depths = {channel["channel_name"]: channel["depth"] for channel in json.loads(answer)["channels"] or []}
        need(depths == dict.fromkeys(CHANNELS, total), "the depths are %s" % depths)
        return True
    until("nsqadmin finds the backlog through nsqlookupd", shown)
    for channel in CHANNELS:
        got = shell(test, "timeout 240 nsq_tail -lookupd-http-address 127.0.0.1:4161 -topic orders -channel %s -max-in-flight 2500 -n %d 2>/dev/null | cut -c1-7"
                    % (channel, total), "shop-nsqlookupd-0").split()
        need(sorted(map(int, got)) == list(range(total)), "%s got %d messages, %d of them different" % (channel, len(got), len(set(got))))
    need(at(test.kube.get("pod", FIRST), "status", "containerStatuses", 0, "restartCount") == 0, "the Broker was restarted")


def make_images(folder, programs):
    """No registry is at hand, so the first image is ours with the real nsqd."""
    nsqd = pathlib.Path(build.nsq_programs()["nsqd"])
    run(ROOT / "k8s" / "images" / "build", "--nsqd", "--nsq", nsqd.parent, "--programs", programs, "--into", folder)
    run(ARCHIVE, folder / "nsq.tar", NSQ, "--base", folder / "rustqueue-nsqd.tar", "%s=/usr/local/bin/nsqd" % nsqd)
    run(ARCHIVE, folder / "swapped.tar", SWAPPED, "--base", folder / "rustqueue-nsqd.tar")
    return folder / "nsq.tar", folder / "swapped.tar"


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--programs", default=ROOT / "build" / "release" / "bin", type=pathlib.Path)
    programs, folder = parser.parse_args().programs.resolve(), ROOT / "build" / "k8s" / "swap"
    if refused():
        print("skipped: %s\n%s" % (refused(), Report(skipped=1)))
        return 0
    shutil.rmtree(folder, ignore_errors=True)
    archives, machine, kube = make_images(folder, programs), Machine(["n1"]), Kube()
    try:
        machine.up(False)
        machine.load("n1", *archives)
        for pod in (FIRST, SECOND):
            machine.disks(pod, megabytes=1024)
        runner = Runner(Test(kube, machine, folder, programs), folder)
        runner.run(__name__, set())
        return 0 if runner.end() else 1
    finally:
        machine.down()


if __name__ == "__main__":
    sys.exit(main())
