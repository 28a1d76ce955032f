"""Evaluates the chart's alerts with promtool over two scrapes, as if the incident between them had gone on for 40 minutes:
counters keep their pace, ages grow with the clock, and the rest stays."""
import json, pathlib, re, subprocess, tempfile
from collections.abc import Iterable

from tests.support import ROOT

SAMPLE = re.compile(r"^(rustqueue_\w+)(?:\{(.*)\})? (\S+)$", re.M)


def rules() -> str:
    """The rules as scripts/helm-lint last rendered them."""
    document = next(d for d in (ROOT / "tests" / "helm" / "objects.yaml").read_text().split("\n---\n") if "kind: PrometheusRule" in d)
    return "".join(line[2:] + "\n" for line in document.split("\nspec:\n")[1].splitlines())


def series_in(text: str | None, service: str, pod: str) -> dict[str, float]:
    """Series -> value of one scrape, with the labels and the `up` that Prometheus adds. `text` is None for a target that is
    down."""
    labels, used = 'namespace="prod",service="%s",pod="%s"' % (service, pod), set(re.findall(r"rustqueue_\w+", rules()))
    series = {"up{%s}" % labels: float(text is not None)}
    for name, own, value in SAMPLE.findall(text or ""):
        if name in used and "sync_" not in name:      # The disk of a loaded test machine may really be slow.
            series["%s{%s}" % (name, ",".join(filter(None, [labels, own])))] = float(value)
    return series


def values(name: str, before: float | None, after: float | None) -> str:
    """In promtool's notation, one sample a minute: five before the incident, and 45 of it."""
    metric = name.split("{")[0]
    pace = max(0, after - (before or 0)) if after is not None and metric.endswith("_total") else 60 if after and metric.endswith("_age_seconds") else 0
    return "%s %s" % ("_x5" if before is None else "%.0f+0x4" % before, "stale" if after is None else "%.0f+%.0fx44" % (after, pace))


def judge(before: dict[str, float], after: dict[str, float], expected: Iterable[str], when: str, among: str = ".+") -> str | None:
    """None if exactly the expected alerts fire at that time, of those whose names match `among`."""
    check = {"expr": 'group by (alertname) (ALERTS{alertstate="firing",alertname=~"%s"})' % among, "eval_time": when,
             "exp_samples": [{"labels": '{alertname="%s"}' % name, "value": 1} for name in expected]}
    inputs = [{"series": name, "values": values(name, before.get(name), after.get(name))} for name in sorted({*before, *after})]
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "rules.yaml").write_text(rules())
        pathlib.Path(folder, "test.yaml").write_text(json.dumps({"rule_files": ["rules.yaml"], "evaluation_interval": "1m",
                                                                 "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}]}))
        done = subprocess.run(["promtool", "test", "rules", "test.yaml"], cwd=folder, capture_output=True, text=True, timeout=300)
    return None if done.returncode == 0 else " ".join((done.stdout + done.stderr).split())[:600]
