"""The gate in parts, on stages that are made up, in a repository of its own."""
import subprocess

import pytest

import run as runner
from record import Record
from run import Count, Run, part_of_gate
from stages import Load, Stage

GOOD = Stage("good", Load.WAITS, ("echo 3 passed, 0 failed",))
OTHERS = [Stage("build", Load.ALONE, ("true",), essential=True), Stage("bad", Load.WAITS, ("false",)),
          Stage("partly", Load.WAITS, ("echo 1 passed, 0 failed, 1 skipped",))]


def commit(tree):
    subprocess.run(["git", "-C", tree, "-c", "user.name=t", "-c", "user.email=t@example.org", "commit", "-qm", "t", "--allow-empty"],
                   check=True)


def gate(tree):
    return Run(tree.parent / "logs", Record(tree, tree.parent / "gate"))


@pytest.fixture
def tree(tmp_path):
    subprocess.run(["git", "init", "-q", tmp_path / "tree"], check=True)
    commit(tmp_path / "tree")
    return tmp_path / "tree"


def test_only_a_stage_that_passed_whole_is_left_out_and_still_counted(tree):
    gate(tree).all([GOOD, *OTHERS])
    run = gate(tree)
    assert part_of_gate(run, [[GOOD, *OTHERS]], []) == [[GOOD, *OTHERS]]
    assert part_of_gate(run, [[GOOD, *OTHERS]], ["bad"]) == [OTHERS[1:2]]
    assert part_of_gate(run, [[GOOD, *OTHERS]], ["--resume"]) == [OTHERS[1:]] and run.total == Count(4)
    with pytest.raises(SystemExit, match='no stage "god"'):
        part_of_gate(run, [[GOOD]], ["god"])


def test_a_commit_a_setting_a_failure_or_an_edit_ends_a_pass(tree, monkeypatch):
    for change in (lambda: commit(tree), lambda: monkeypatch.setenv("SOAK_MINUTES", "0.125"),
                   lambda: gate(tree).all([Stage("good", Load.WAITS, ("false",))]), (tree / "new").touch):
        gate(tree).all([GOOD])
        assert gate(tree).resume([GOOD]) == []
        change()
        assert gate(tree).resume([GOOD]) == [GOOD]


def test_a_stage_during_which_the_tree_changed_is_not_recorded(tree):
    run = gate(tree)
    (tree / "new").touch()
    run.all([GOOD])
    (tree / "new").unlink()
    assert gate(tree).resume([GOOD]) == [GOOD]


def test_the_gate_does_not_repeat_what_the_suite_has_passed(tree, monkeypatch, capsys):
    (tree / ".git/info/exclude").write_text("build\n")
    monkeypatch.setattr(runner, "ROOT", tree)
    monkeypatch.setattr(runner, "phases_of", lambda *_: [[GOOD]])
    monkeypatch.setattr(runner, "set_up", lambda _: True)
    monkeypatch.setattr("signal.signal", lambda *_: None)
    for words in (["all"], ["gate", "--resume"]):
        monkeypatch.setattr("sys.argv", ["run.py", *words])
        assert runner.main() == 0
    printed = capsys.readouterr().out
    assert printed.count("passed earlier on this commit") == printed.count("has passed every stage of the gate") == 1
