#!/usr/bin/env python3
"""version.txt holds the product's version. This script checks the copies in files that cannot read it, and with --fix writes them."""
import pathlib, re, sys
from collections.abc import Iterator

NUMBER = r"[0-9]+\.[0-9]+\.[0-9]+"
UI = "services/rustqueue-console/ui/"
# File, what the field is called, and where it stands; every occurrence counts.
FIELDS = (
    ("version.txt", "version", r"\A(\S+)"),
    ("helm/rustqueue/Chart.yaml", "version", r"^version: *(\S+)"),
    ("helm/rustqueue/Chart.yaml", "appVersion", r"^appVersion: *(\S+)"),
    ("k8s/operator.yaml", "image of the operator", r"image: *\S*rustqueue-operator:(\S+)"),
    ("docs/operations/upgrade.md", "images", r"rustqueue(?:-operator)?:(%s)" % NUMBER),
    ("k8s/flux.yaml", "tag and image", r"(?:tag: v|rustqueue:)(%s)" % NUMBER),
    ("docs/install.md", "version in the commands", r"^V=(\S+)"),
    ("docs/from-nsqd.md", "images", r"rustqueue-nsqd(?::|\n  tag: )(%s)" % NUMBER),
    ("clients/python/pyproject.toml", "version", r'^version = "([^"]+)'),
    ("clients/python/rustqueue/_transport.py", "version", r'^VERSION = "([^"]+)'),
    ("clients/typescript/package.json", "version", r'^  "version": "([^"]+)'),
    ("clients/typescript/package-lock.json", "versions", r'"name": "rustqueue",\n +"version": "([^"]+)'),
    ("clients/typescript/src/transport.js", "version", r"^const VERSION = '([^']+)"),
    ("clients/go/transport.go", "version", r'^\tversion += "([^"]+)'),
    (UI + "package.json", "version", r'^  "version": "([^"]+)'),
    (UI + "package-lock.json", "version", r'^  "version": "([^"]+)'),
    (UI + "package-lock.json", "its package", r'^    "": {\n.*\n      "version": "([^"]+)'),
)
# Empty in the chart's values means the version of the chart.
VALUES = (
    ("image tag of the operator", r"^operator:\n(?:[ #].*\n|\n)*?  image:\n(?:    .*\n)*?    tag: *(.*)"),
    ("image of Brokers", r"^queue:\n(?:[ #].*\n|\n)*?  image: *(.*)"),
    ("image of the Console", r"^console:\n(?:[ #].*\n|\n)*?  image: *(.*)"),
)


def found(root: pathlib.Path) -> Iterator[tuple[str, str | None]]:
    """Each field with what it says; None where it is missing."""
    for name, field, pattern in FIELDS:
        path = root / name
        values = re.findall(pattern, path.read_text(), re.M) if path.is_file() else []
        for value in dict.fromkeys(values) or [None]:
            yield "%s, %s" % (name, field), value and value.strip("\"'")
    chart = (root / "helm/rustqueue/values.yaml").read_text()
    for field, pattern in VALUES:
        match = re.search(pattern, chart, re.M)
        text = match and match[1].strip("\"'")
        if text != "":
            yield "helm/rustqueue/values.yaml, %s" % field, text and text.rpartition(":")[2]
    section = re.search(r"^## (\S+)", (root / "CHANGELOG.md").read_text(), re.M)
    yield "CHANGELOG.md, newest section", section[1] if section else None


def out_of_step(root: pathlib.Path, version: str) -> list[str]:
    """A line for each place that does not say `version`."""
    return ["%s: %s" % (field, value or "missing") for field, value in found(root) if value != version]


def main() -> int:
    root = pathlib.Path(__file__).resolve().parents[2]
    version = (root / "version.txt").read_text().strip()
    for name, _, pattern in FIELDS if sys.argv[1:] == ["--fix"] else ():
        path = root / name
        path.write_text(re.sub(pattern, lambda match: match[0].removesuffix(match[1]) + version, path.read_text(), flags=re.M))
    wrong = out_of_step(root, version)
    for line in wrong:
        print("FAIL version.txt says %s, unlike %s" % (version, line))
    print("%d passed, %d failed" % (not wrong, bool(wrong)))
    return int(bool(wrong))


if __name__ == "__main__":
    sys.exit(main())
