"""What one rendering has otherwise than another, object by object, down to the smallest part that differs."""
from typing import Any, Iterator

from tests.helm.chart import Object

GONE = "(gone)"


def parts(old: Any, new: Any, at: str) -> Iterator[tuple[str, Any]]:
    if isinstance(old, dict) and isinstance(new, dict):
        for key in {**old, **new}:
            yield from parts(old.get(key, GONE), new.get(key, GONE), "%s.%s" % (at, key))
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for number, (before, after) in enumerate(zip(old, new)):
            yield from parts(before, after, "%s[%d]" % (at, number))
    elif type(old) is not type(new) or old != new:
        yield at, new


def difference(old: dict[str, Object], new: dict[str, Object]) -> Object:
    """"Kind/name.spec.replicas" -> its new value, which is GONE where there is none."""
    return {at.removeprefix("."): value for at, value in parts(old, new, "")}


def faults(expected: Object, found: Object) -> str | None:
    """Both as differences; None when they are the same."""
    wrong = ["%s is %r instead of %r" % (at, found.get(at, "as before"), expected.get(at, "as before")) for at in {**expected, **found} if different(expected, found, at)]
    return "; ".join(wrong) or None


def different(expected: Object, found: Object, at: str) -> bool:
    return at not in expected or at not in found or next(parts(expected[at], found[at], at), None) is not None
