#!/usr/bin/env python3
"""Fails if nothing hits a probe of any simulation: probes.py build/dev/bin/rustqueue-sim

A probe counts if the sample of a simulation in `rustqueue-sim --list` hits it, or if it has a row in probes_test.cc, which
fails unless that row's scenario hits it.
"""
import collections, pathlib, re, subprocess, sys


def simulator(*arguments):
    return subprocess.check_output([sys.argv[1], *arguments], text=True, errors="replace")


hits = collections.Counter()
for _, _, sample, *arguments in map(str.split, simulator("--list").splitlines()[1:]):
    printed = simulator(*arguments, "--probes", "--seeds", "1.." + sample)
    for count, name in re.findall(r"^ +(\d+) (.+)$", printed, re.M):
        hits[name] += int(count)
rows = set(re.findall(r'^    \{"([^"]+)",', pathlib.Path(__file__).with_name("probes_test.cc").read_text(), re.M))
missed = sorted(name for name, count in hits.items() if count == 0)
for name in missed:
    print(("note: only a scenario hits " if name in rows else "FAIL nothing hits ") + name)
failed = len(set(missed) - rows) + (not hits)
print("%d passed, %d failed" % (len(hits) - failed, failed))
sys.exit(failed > 0)
