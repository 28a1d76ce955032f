#!/usr/bin/env python3
"""Fails if nothing hits a probe of any simulation: probes.py build/dev/bin/rustqueue-sim

A probe counts if these seeds hit it, or if it has a row in probes_test.cc, which fails unless that row's scenario hits it.
"""
import collections, pathlib, re, subprocess, sys

RUNS = ("--seeds 1..200", "--seeds 1..20 --set busy=1", "--seeds 1..5 --set life=1", "--seeds 1..20 --liveness", "--seeds 1..100 --cluster",
        "--seeds 1..20 --cluster --set kodo=1", "--seeds 1..60 --console", "--seeds 1..30 --operator", "--seeds 1..100 --retention",
        "--seeds 1..300 --drills")

hits = collections.Counter()
for run in RUNS:
    printed = subprocess.run([sys.argv[1], "--probes", *run.split()], stdout=subprocess.PIPE, text=True, errors="replace", check=True).stdout
    for count, name in re.findall(r"^ +(\d+) (.+)$", printed, re.M):
        hits[name] += int(count)
rows = set(re.findall(r'^    \{"([^"]+)",', pathlib.Path(__file__).with_name("probes_test.cc").read_text(), re.M))
missed = sorted(name for name, count in hits.items() if count == 0)
for name in missed:
    print(("note: only a scenario hits " if name in rows else "FAIL nothing hits ") + name)
failed = len(set(missed) - rows) + (not hits)
print("%d passed, %d failed" % (len(hits) - failed, failed))
sys.exit(failed > 0)
