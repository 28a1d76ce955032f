"""Has promtool evaluate the chart's alerts over what the programs exported in each fault of faults.cc.  judge.py [PATTERN]

No sample is made up or continued: the simulated cluster runs for as long as the alert waits. Each critical finding of `doctor` must
also be seen in a fault that fires an alert which the runbook lists beside it.
"""
import json, pathlib, re, subprocess, sys, tempfile

from tests.helm import alerts, chart
from tests.support import ROOT
from tests.support.report import Report

SAMPLE = re.compile(r"(\w+)(?:\{(.*)\})? (\S+)")
# In these states a Broker refuses the request of `doctor`, which therefore reports `broker_unreachable`.
CONSOLE_ONLY = {"broker_not_ready", "storage_unhealthy"}
FIRED = ('group by (alertname, named) (label_replace(max_over_time(ALERTS{alertstate="firing"}[1d]), '
         '"named", "$1", "pod", "(q-[0-9]+)"))')


def test_of(scrapes: str, metrics: set[str]) -> chart.Object:
    series: dict[str, dict[int, str]] = {}
    last, target, expected, began = -1, "", [], 0
    for line in scrapes.splitlines():
        if line.startswith("# ROUND "):
            last += 1
            began = began or int(line.split()[2])
        elif line.startswith("# TARGET "):
            service, pod, address = line.split()[2:]
            service = alerts.OPERATOR if service == "operator" else service
            target = f'namespace="{chart.NAMESPACE}",service="{service}",pod="{pod}",instance="{address}"'
        elif line.startswith("# FIRES "):
            name, *named = line.split()[2:]
            labels = [f'alertname="RustQueue{name}"', *(f'named="{pod}"' for pod in named)]
            expected.append({"labels": "{%s}" % ",".join(labels), "value": 1})
        elif (sample := SAMPLE.fullmatch(line)) and sample[1] in metrics:
            # The clock of promtool begins at 0 with the first scrape.
            value = str(int(sample[3]) - began) if sample[1].endswith("expiry_timestamp_seconds") else sample[3]
            series.setdefault("%s{%s,%s}" % (sample[1], target, sample[2] or ""), {})[last] = value
    inputs = [{"series": name, "values": " ".join(values.get(at, "stale") for at in range(last + 1))} for name, values in series.items()]
    return {"interval": "30s", "input_series": inputs,
            "promql_expr_test": [{"expr": FIRED, "eval_time": f"{30 * last}s", "exp_samples": expected}]}


def outages_with_alerts(scrapes: str) -> set[str]:
    """The critical findings of one fault for which it has fired an alert of their row in the manual."""
    rows = re.findall(r"^\| (.*?) \|", (ROOT / "docs/reference/alerts.md").read_text(), re.M)
    fired = re.findall(r"^# FIRES (\w+)", scrapes, re.M)
    return {code for code in re.findall(r"^# OUTAGE (\w+)", scrapes, re.M)
            if any(f"`{code}`" in row and f"`RustQueue{alert}`" in row for row in rows for alert in fired)}


def main() -> None:
    report, pattern = Report(), "".join(sys.argv[1:])
    rules = {kodo: json.dumps(alerts.groups(kodo, queue="q")) for kodo in (False, True)}
    unproven = set(re.findall(r'"alert": "RustQueue(\w+)"', rules[True]))
    metrics = {"up", *re.findall(r"rustqueue_\w+", rules[True])}
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        done = subprocess.run([ROOT / "build" / "dev" / "bin" / "alert_faults", f"--gtest_filter=*{pattern}*", "--gtest_brief=1"],
                              cwd=folder, capture_output=True, text=True, timeout=1800)
        report.check("the faults take place", [] if done.returncode == 0 else [done.stdout + done.stderr])
        unheard = set() if pattern else set((folder / "critical-codes").read_text().split()) - CONSOLE_ONLY
        for path in sorted(folder.glob("*.scrapes")):
            scrapes = path.read_text()
            unheard -= outages_with_alerts(scrapes)
            unproven -= set(re.findall(r"^# FIRES (\w+)", scrapes, re.M))
            (folder / "rules.yaml").write_text(rules["-kodo-publish " in scrapes])
            whole = {"rule_files": ["rules.yaml"], "evaluation_interval": "30s", "tests": [test_of(scrapes, metrics)]}
            (folder / "test.yaml").write_text(json.dumps(whole))
            report.check(path.stem.replace("_", " "), filter(None, [alerts.promtool(folder, "test", "rules", "test.yaml")]))
    if not pattern:
        report.check("every alert has a fault in tests/alerts/faults.cc", sorted(unproven))
        report.check("every outage that doctor names has an alert", sorted(unheard))
    report.end()


if __name__ == "__main__":
    main()
