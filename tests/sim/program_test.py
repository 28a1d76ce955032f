"""The command line of rustqueue-sim, with each simulation of its list."""
import re, shlex, subprocess

import pytest

# A planted bug that an early and short seed of each runner catches.
PLANTED = {"": "acknowledge_before_barrier", "--liveness": "requeued_always_first", "--retention": "count_finished_messages",
           "--drills": "half_a_lease", "--cluster": "lose_the_last_topic", "--console": "forget_an_owner", "--operator": "replace_two",
           "--bystanders": "every_volume_is_filling", "--gaps": "pause_small_holders", "--worker": "post_trusts_the_status",
           "--originals": "a_cancel_misses_copies"}


@pytest.fixture
def simulator(workspace):
    def run(arguments, status=0):
        done = subprocess.run([workspace.programs / "rustqueue-sim", *shlex.split(arguments)], cwd=workspace.folder,
                              capture_output=True, errors="replace", timeout=1800)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr
    return run


def after(label, output):
    return re.search(f"^{label}(.*)", output, re.M)[1]


def test_each_simulation_is_listed_once_with_a_share_and_the_planted_bugs_of_its_runner(simulator):
    head, *rows = map(str.split, simulator("--list").splitlines())
    assert head == ["name", "share", "sample", "arguments"]
    assert len({row[0] for row in rows}) == len({tuple(row[3:]) for row in rows}) == len(rows) >= len(PLANTED)
    for _, share, sample, *words in rows:
        arguments = " ".join(words)
        assert int(share) > 0 and int(sample) > 0
        assert PLANTED[arguments.partition("--set")[0].strip()] in simulator(arguments + " --list-plants")


@pytest.mark.parametrize("flag", PLANTED)
def test_a_failure_is_minimised_to_a_command_that_fails_too(simulator, flag):
    plan = {"--drills": "", "--retention": "", "--bystanders": "", "--gaps": "", "--originals": "",
            "--worker": "--plan job_ms=21"}.get(flag, "--plan disk_us=301")  # Each key costs a run.
    found = simulator(f"{flag} --plant {PLANTED[flag]} {plan} --seeds 1..300 --minimise", 1)
    replayed = simulator(after("replay: rustqueue-sim", found), 1)
    assert after(r"seed \d+: FAILED", replayed) == after(r"seed \d+: FAILED", found)
    smaller = simulator(after("minimised: rustqueue-sim", found), 1)
    kept, given = (set(after("plan:", output).split()) for output in (smaller, found))
    assert kept == given if flag == "--drills" else kept < given  # A drill has a single key.


@pytest.mark.parametrize("arguments, reason", [
    *((f"{flag} --export out", f"--export does not apply with {flag}") for flag in PLANTED if flag),
    ("--cluster --operator", "--cluster does not apply with --operator"),
    ("--seeds 1..2 --seed 3", "--seed does not apply with --seeds"),
    ("--seeds 1..2 --seconds 3", "--seconds does not apply with --seeds"),
    ("--list --drills", "--drills does not apply with --list"),
    ("--list-plants --minimise", "--minimise does not apply with --list-plants"),
    ("--seeds 2..1", "--seeds must be A..B"),
    ("--seconds -1", "--seconds must not be negative"),
    ("--drills --set busy=1", "not a key of the plan with a number: busy=1"),
    ("--plan kodo=1", "not a key of the plan with a number: kodo=1"),
    ("--drills --plant replace_two", 'no planted bug "replace_two", see --drills --list-plants'),
])
def test_a_flag_that_does_not_apply_is_refused(simulator, arguments, reason):
    assert simulator(arguments, 2).startswith("Error: " + reason)
