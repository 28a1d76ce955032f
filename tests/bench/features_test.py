"""The libraries' benchmarks take ratios within a round, size their loads fairly, and fill only their own blocks."""
import tomllib
from pathlib import Path

import pytest

from tests.bench import features, libraries_pages, library_rounds
from tests.bench.libraries import Case
from tests.bench.libraries_pages import Result


def test_loads_take_turns_and_ratios_are_taken_within_a_round() -> None:
    rates = iter([100, 50, 100, 300, 40, 10])
    rounds = library_rounds.take_turns(["ours", "peer"], lambda _: next(rates), 3)
    assert rounds.ours_to("peer") == Result(rate=100, ratio=3, lowest=2, highest=4)


def test_the_median_decides_a_goal(capsys: pytest.CaptureFixture[str]) -> None:
    assert [library_rounds.judge("case", Result(100, 2, 1, 3), least) for least in (2, 2.1, None)] == [True, False, True]
    assert capsys.readouterr().out.count("[rounds: 1 to 3]") == 3


def test_every_feature_runs_on_a_declared_topic() -> None:
    declared = {topic["name"] for topic in tomllib.loads(features.TOPICS)["topics"]}
    assert {(feature.case.limit or "jobs") + "-*" for feature in features.FEATURES.values()} == declared


def test_peers_get_as_many_failed_jobs_as_we_do_up_to_the_size_of_their_archive() -> None:
    assert [Case("list", 64, 2000).jobs_for(system, 10) for system in ("ours", "river", "asynq")] == [20_000, 20_000, 9000]


def test_the_table_of_features_replaces_only_its_block(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(libraries_pages, "ROOT", tmp_path)
    page = tmp_path / libraries_pages.PAGE
    page.parent.mkdir()
    page.write_text("before\n<!-- features -->\nstale\n<!-- end -->\nafter\n")
    measured: libraries_pages.Features = {"Retry": {("python", None): Result(500, 1, 1, 1), ("go", None): Result(2004, 1, 1, 1),
                                                    ("go", "peer"): Result(2004, 1.5, 1.4, 1.6)}}
    text = libraries_pages.filled_features(measured, "The machine.")[libraries_pages.PAGE]
    assert "| Retry | Jobs per second | 500 |  | 2,000 |\n|  | Ratio to the fastest peer |  |  | 1.50 (1.40 to 1.60) |" in text
    assert text.startswith("before\n") and text.endswith("after\n") and "stale" not in text
    page.write_text("<!-- features -->\nprose\n<!-- libraries -->\n<!-- end -->")
    with pytest.raises(SystemExit, match="needs <!-- features -->"):
        libraries_pages.filled_features(measured, "")
