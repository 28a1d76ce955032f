"""The chart's sizes and durations take the units of the programs, within the bounds that its schema sets for numbers."""
from typing import Iterator

from tests.helm import chart, values_schema
from tests.helm.refusals import said

SUFFIXES = {"Bytes": "B", "Ms": "ms", "Seconds": "s", "Minutes": "m"}
SAME = [("queue.minFreeBytes", "1.1GiB", 1181116006), ("queue.maxMessageBytes", "10MiB", 10 << 20), ("queue.relaxedSyncBytes", "8.2 mb", 8_200_000),
        ("queue.bootstrapRetentionSeconds", "3 days", 259_200), ("queue.rollout.timeoutSeconds", "1h30m", 5400), ("queue.auth.timeoutMs", "1.1s", 1100),
        ("queue.diskPressureGraceSeconds", "1_000", 1000), ("queue.messageIndexCacheBytes", "2TB", 2 * 10**12), ("console.historyMinutes", "1h", 60)]
QUANTITY = "expected a Kubernetes quantity such as 10Gi"
WRONG = [("queue.minFreeBytes", "1h", "expected whole bytes"), ("queue.minFreeBytes", "-1GiB", "expected whole bytes"), ("queue.minFreeBytes", "1.5", "expected whole bytes"),
         ("queue.rollout.timeoutSeconds", "1h30", "expected whole seconds"), ("queue.rollout.timeoutSeconds", "", "expected whole seconds"),
         ("console.historyMinutes", "90s", "expected whole minutes"), ("queue.bootstrapRetentionSeconds", "6M", '"6M" is ambiguous'),
         ("queue.maxMessageBytes", "1GiB", '"1GiB" is more than the maximum of 104857600 bytes'), ("queue.relaxedSyncBytes", "1k", '"1k" is less than'),
         ("queue.storageSize", "10GiB", QUANTITY), ("queue.storageSize", "10GB", QUANTITY), ("queue.brokerResources.memoryLimit", "2GB", QUANTITY),
         *((owner + ".resources.limits.memory", "1GiB", QUANTITY) for owner in ("operator", "console", "queue.podTemplate.proxy"))]


def measured(schema: chart.Object, prefix: str = "") -> Iterator[tuple[str, str, chart.Object]]:
    """The path, the unit and the schema of every size and duration."""
    for name, field in schema.get("properties", {}).items():
        yield from measured(field, prefix + name + ".")
        yield from ((prefix + name, suffix, field) for ending, suffix in SUFFIXES.items() if name.endswith(ending))


def differs(rows: list[tuple[str, str, int]]) -> str | None:
    texts = chart.render({}, *("--set-string=%s=%s" % (path, text) for path, text, _ in rows))
    numbers = chart.render({}, *("--set=%s=%d" % (path, number) for path, _, number in rows))
    return None if texts == numbers else str(set(texts.splitlines()) ^ set(numbers.splitlines()))


def cases() -> Iterator[tuple[str, str | None]]:
    yield "units mean what they mean to the programs", differs(SAME)
    fields, wrong = list(measured(values_schema.whole())), list(WRONG)
    for bound, step in (("minimum", -1), ("maximum", 1)):
        bounded = [(path, unit, field[bound]) for path, unit, field in fields if bound in field]
        yield "every size and duration takes its %s with a unit" % bound, differs([(path, "%d%s" % (at, unit), at) for path, unit, at in bounded])
        # The template repeats the Console's bounds.
        wrong += [(path, "%d%s" % (at + step, unit), '"%d%s" is ' % (at + step, unit)) for path, unit, at in bounded if path.startswith("console.")]
    for path, text, wanted in wrong:
        found = said({}, "--set-string=%s=%s" % (path, text))
        yield "refused: %s=%s" % (path, text), None if "%s: %s" % (path, wanted) in found else found or "it was rendered"
