"""The jobs of the gate's workflow, as its own command plans them."""
import json, os, re, subprocess

import stages
from jobs import SHARED, jobs_of
from run import phases_of
from stages import Load, Stage
from tests.support import ROOT

GATE = {stage.name: stage for phase in phases_of(["gate"], acceptance=False) for stage in phase}


def planned(event, folder):
    command, = re.findall(r"run: (.*jobs\.py.*)", (ROOT / ".github/workflows/gate.yaml").read_text())
    subprocess.run(["bash", "-ec", command], cwd=ROOT, check=True,
                   env={**os.environ, "GITHUB_EVENT_NAME": event, "GITHUB_OUTPUT": str(folder / "output")})
    return {job["name"]: job["stages"].split() for job in json.loads((folder / "output").read_text().removeprefix("jobs="))}


def test_a_pull_request_runs_only_the_suite(tmp_path):
    assert planned("pull_request", tmp_path) == {"suite": [stage.name for stage in stages.SUITE]}


def test_a_push_runs_every_stage_in_a_job_with_those_that_it_comes_after(tmp_path):
    jobs = planned("push", tmp_path)
    assert set().union(*jobs.values()) == set(GATE)
    for job, names in jobs.items():
        assert {earlier for name in names for earlier in GATE[name].after} <= set(names), job


def test_only_quick_and_the_optional_acceptances_are_outside_the_gate():
    values = (each for value in vars(stages).values() for each in (value if isinstance(value, tuple) else [value]))
    outside = {each for each in values if isinstance(each, Stage)} - set(GATE.values())
    assert outside == {stages.UNIT_QUICK, *stages.K8S_ACCEPTANCE, stages.KODO, stages.KODO_REPLAY, stages.KODO_K8S}


def test_the_shared_jobs_name_existing_stages_once():
    names = [name for names in SHARED.values() for name in names]
    assert sorted(names) == sorted(GATE.keys() & names)


def test_a_new_stage_gets_a_job_and_takes_along_what_it_waits_for():
    after = {"a": (), "b": (), "alone": (), "middle": ("a",), "last": ("middle", "absent")}
    chosen = [Stage(name, Load.WAITS, ("true",), after=earlier) for name, earlier in after.items()]
    assert jobs_of(chosen, {"both": ("a", "b")}) == {"both": ["a", "b"], "alone": ["alone"], "last": ["a", "middle", "last"]}
