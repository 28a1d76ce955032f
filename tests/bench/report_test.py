"""That report.py keeps what it has measured, and that the pages and the chart say what was saved."""
import math, sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.bench import backlog, libraries, libraries_pages, life, outage, pull_pairs, report, report_chart, report_pages, rig, river, run
from tests.bench.report_parts import FULL, PEERS, Outcome, parts
from tests.bench.report_results import Results, number, save
from tests.support import ROOT


def saved(folder: Path, figures: dict[str, rig.Figures], planned: list[str] | None = None) -> Results:
    save(folder / "run.json", {"commit": "0123abcd", "machine": "2 x Z80", "short": False, **FULL._asdict(), "fsync": list(PEERS)[:-1],
                               "versions": dict.fromkeys([*PEERS, "river", "postgres"], "1.0"),
                               "parts": planned or list(parts(Path(), FULL))})
    for name, some in figures.items():
        save(folder / f"{name}.json", {"figures": some, "missed": []})
    return Results(folder)


def test_the_page_gives_the_median_and_the_spread_and_keeps_its_prose(tmp_path: Path) -> None:
    rates = {"rustqueued.1": 9000, "rustqueued.2": 1000, "rustqueued.3": 2004, "nsqd.1": 8000}
    results = saved(tmp_path, {f"throughput-pub-1-gp3-{name}": {run.RATE: rate, run.CPU: 1} for name, rate in rates.items()})
    report_pages.write(results, tmp_path)
    for page in report_pages.PAGES:
        text = (tmp_path / page).read_text()
        assert "| Publish 1 KiB, 1 producer | gp3 | 2,000 (1,000 to 9,000) | 8,000 | 0.25 |" in text
        assert "| Publish 1 KiB, 16 producers | local | n/a | n/a | n/a |" in text
        assert report_pages.BLOCK.sub("", text) == report_pages.BLOCK.sub("", (ROOT / page).read_text())
    assert all(words in " ".join(text.split()) for words in ("0123abcd", "2 x Z80", "The run lacks"))


def test_a_workload_of_two_tables_has_one_figure(tmp_path: Path) -> None:
    figures = {"one": 2720.0, "many": 1, "consume": 836_000, "p50": 1, "one_cpu": 1, "consume_cpu": 1}
    results = saved(tmp_path, {"peers-rustqueued.1": figures})
    for block in report_pages.peers_block, report_pages.throughput_block:
        assert "| 2,720 |" in block(results) and "| 836,000 |" in block(results)


def with_batches(folder: Path) -> Results:
    figures = {key: 60_000.0 for name in backlog.LOADS for key in (name, f"{name} µs")}
    figures |= {f"river-{workers}": 20_000 if workers == 500 else 10_000 for workers in river.CONCURRENCIES}
    return saved(folder, {"pull-batches": figures})


def test_batches_are_compared_with_the_best_rate_of_river(tmp_path: Path) -> None:
    rows = report_pages.batches_block(with_batches(tmp_path)).splitlines()[2:]
    assert [row.split("|")[4].strip() for row in rows] == ["3.00"] * len(backlog.LOADS) + ["0.50", "1.00", "0.50"]


def test_the_readme_quotes_the_table_of_the_libraries() -> None:
    measured = {(language, name): libraries_pages.Result(2004, 1.5, 1.4, 1.6) for language in libraries_pages.LANGUAGES for name in libraries_pages.TITLES}
    del measured["go", "publish-asyncio"]
    pages = libraries_pages.filled(measured, "The machine.")
    cell = "| 2,000 (**1.50**, 1.40 to 1.60) "
    assert all(f"| Publish, 64 callers {cell * 3}|" in text for text in pages.values()) and cell + "|  |" in pages["docs/performance.md"]
    assert list(libraries_pages.TITLES) == list(libraries.CASES) and "The machine." not in pages["README.md"]


def test_a_lower_rate_and_a_higher_cost_are_both_worse_than_the_baseline() -> None:
    baseline = {"jobs": 100.0, "publishes": 100.0, "http": 100.0, "nsq": 100.0}
    candidate = {"jobs": 90.0, "publishes": 110.0, "http": 110.0, "nsq": 90.0}
    goals = pull_pairs.judge([(candidate, baseline), (baseline, candidate), (candidate, baseline)])
    assert [goal.met for goal in goals] == [False, True, False, True]


def test_the_pages_show_every_part_and_no_other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    results, asked = saved(tmp_path, {}), set()
    monkeypatch.setattr(results, "value", lambda part, _: asked.add(part) or 1e6)
    report_pages.write(results, tmp_path)
    assert asked == {name.partition(".")[0] for name in results.missing}


def test_a_lost_marker_swallows_no_prose() -> None:
    with pytest.raises(SystemExit, match="markers of a, b, but has those of b"):
        report_pages.filled("page", "<!-- report: a -->\nprose\n<!-- report: b -->\n<!-- end -->", {"a": "", "b": ""})


def test_bars_are_in_proportion_and_say_who_fsyncs(tmp_path: Path) -> None:
    results = saved(tmp_path, {f"peers-{name}.1": dict.fromkeys(report_chart.PANELS, rate) for name, rate in (("rustqueued", 100), ("nsqd", 400))})
    chart = ElementTree.fromstring(report_chart.chart(results))
    assert [float(bar.attrib["width"]) / report_chart.BAR for bar in chart.findall("{*}rect[@x]")] == [0.25, 0, 0, 0, 0, 1] * 3
    words = [label.text for label in chart.findall("{*}text")]
    assert [words[words.index(name) + 1] for name in ("RustQueue", "nsqd")] == ["fsyncs, then acknowledges", "acknowledges without fsync"]


def test_numbers_have_three_digits() -> None:
    assert list(map(number, (1_387_654, 99.97, 12.34, 0.031, math.inf))) == ["1,390,000", "100", "12.3", "0.03", "overload"]


def test_a_failure_a_miss_and_a_signal_discard_nothing(tmp_path: Path) -> None:
    def signalled() -> Outcome:
        try:
            sys.exit(130)
        finally:
            raise BrokenPipeError
    plan = {"fails": lambda: sys.exit("Error: no server"), "misses": lambda: ({"x": 1}, [rig.Goal("x", 1, 0)]), "signalled": signalled,
            "last": lambda: ({"x": 1}, [])}
    with pytest.raises(BrokenPipeError):
        report.measure(tmp_path, plan)
    assert str(report.verdict(saved(tmp_path, {}, list(plan)))).endswith(": fails, signalled, last")
    report.measure(tmp_path, dict.fromkeys(plan, lambda: ({"x": 2}, [])))
    assert [Results(tmp_path).value(name, "x") for name in plan] == [2, 1, 2, 2]
    assert report.verdict(Results(tmp_path)) == rig.MISSED


@pytest.mark.parametrize("part, key", [("life-rustqueued", life.MISSING), ("outage-rustqueued", outage.MISSING), ("outage-letters", outage.MISSING)])
def test_a_lost_message_fails_the_run(tmp_path: Path, part: str, key: str) -> None:
    assert "did not deliver" in str(report.verdict(saved(tmp_path, {part: {key: 1}}, [part])))


def test_another_program_or_size_resumes_nothing() -> None:
    assert len({report.folder_of(ROOT / name, short) for name in ("README.md", "version.txt") for short in (False, True)}) == 4


@pytest.mark.parametrize("argv, words", [("steep", "no part steep"), ("--render /", "has no run.json"), ("--server /", "is no program")])
def test_wrong_use_is_explained(argv: str, words: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        report.arguments(argv.split())
    assert words in capsys.readouterr().err
