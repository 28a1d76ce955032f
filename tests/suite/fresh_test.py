"""The stage `fresh` fails for a broken safety rule, and only reports a broken timing rule."""
import dataclasses
import re
import subprocess
import sys

import pytest

import stages
from run import Run
from tests.support import ROOT

SIMULATOR = ROOT / "build/dev/bin/rustqueue-sim"


@pytest.fixture
def fresh(tmp_path):
    """Runs the stage's seeds of one simulation, in which the real simulator has a planted bug."""
    def with_bug(flag, bug):
        program = tmp_path / "simulator"
        program.write_text(f'#!/bin/sh\ncase $1 in --list) exec "{SIMULATOR}" --list ;; '
                           f'{flag}) exec "{SIMULATOR}" "$@" --plant {bug} ;; esac\n')
        program.chmod(0o755)
        (stage,) = (each for each in stages.SUITE if each.name == "fresh")
        simulate = f"SIM_SECONDS= {sys.executable} scripts/suite/simulate.py {program} --jobs 1 --commit-seed 5"
        run = Run(tmp_path)
        run.all([dataclasses.replace(stage, prepare="", commands=(stage.commands[0].replace("scripts/sim", simulate),))])
        return run
    return with_bug


def test_a_broken_safety_rule_fails_the_stage(fresh, capsys):
    assert fresh("--gaps", "blame_small_holders").broken == ["fresh"]
    assert "FAILED: GP3: wrong blame" in capsys.readouterr().out


def test_a_broken_timing_rule_is_reported_with_its_seed(fresh):
    run = fresh("--worker", "back_off_four_times_as_long")
    assert run.broken == [] and len(run.timing_reports) > 8, "each of the 8 ranges goes on after its first report"
    replay = re.fullmatch(r"TIMING (K\d+): .* \(replay: rustqueue-sim (--worker --seed \d+ .*?) --report-timing\)", run.timing_reports[0])
    again = subprocess.run([SIMULATOR, *replay[2].split()], capture_output=True, text=True)
    assert again.returncode == 1 and f"FAILED: {replay[1]}: " in again.stdout
