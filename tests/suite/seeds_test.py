"""Plain scripts/test runs the same seeds on every machine, and CI's further seeds depend only on the commit."""
import os
import re
import shutil
import subprocess
import sys

from tests.support import ROOT


def test_the_digest_depends_on_the_table_and_not_on_the_cores_or_the_commit(tmp_path):
    for folder in ("scripts", "sim/table"):
        shutil.copytree(ROOT / folder, tmp_path / folder)

    def digest(before):
        return subprocess.check_output(before + " scripts/test --seeds", shell=True, cwd=tmp_path, text=True).splitlines()[-1]
    commit = "git init -q && git -c user.name=test -c user.email=test@example commit -q --allow-empty -m empty &&"
    (only,) = {digest(before) for before in ("JOBS=1", "JOBS=4", commit, commit)}
    assert digest("sed -i 's/, 200},/, 201},/' sim/table/simulations.cc &&") != only


def seeds_asked(folder, *arguments, drills=""):
    """The real simulator lists its table, and every other call is only recorded."""
    program, calls = folder / "simulator", folder / "calls"
    program.write_text(f'#!/bin/sh\n[ "$1" != --list ] || exec "{ROOT}/build/dev/bin/rustqueue-sim" --list\necho "$*" >>"{calls}"\n')
    program.chmod(0o755)
    calls.write_text("")
    subprocess.run([sys.executable, ROOT / "scripts/suite/simulate.py", program, *arguments],
                   env={**os.environ, "SIM_SECONDS": "", "SIM_DRILLS": drills}, stdout=subprocess.DEVNULL)
    return sorted((flags, seed) for flags, first, last in re.findall(r"(.*)--seeds (\d+)\.\.(\d+)", calls.read_text())
                  for seed in range(int(first), int(last) + 1))


def test_the_listed_seeds_run_once_whatever_the_cores_and_the_commit(tmp_path):
    asked = seeds_asked(tmp_path, "--jobs=1", "--commit-seed=5")
    assert asked == seeds_asked(tmp_path, "--jobs=16", "--commit-seed=6")
    listed = re.findall(r" 1\.\.(\d+)", subprocess.check_output([ROOT / "scripts/test", "--seeds"], text=True))
    assert len(asked) == len(set(asked)) == sum(map(int, listed)) > 0


def test_fresh_seeds_depend_only_on_the_commit(tmp_path):
    asked = seeds_asked(tmp_path, "--fresh", "--jobs=1", "--commit-seed=5")
    assert asked and asked == seeds_asked(tmp_path, "--fresh", "--jobs=16", "--commit-seed=5")
    assert set(asked).isdisjoint(seeds_asked(tmp_path, "--fresh", "--jobs=1", "--commit-seed=6"))


def test_a_commit_gets_600_fresh_drills_unless_the_gate_asks_for_more(tmp_path):
    def drills(wanted):
        return sum("--drills" in flags for flags, _ in seeds_asked(tmp_path, "--fresh", "--jobs=1", "--commit-seed=5", drills=wanted))
    assert (drills(""), drills("6000")) == (600, 6000)
