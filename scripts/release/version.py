"""Every place that names the product's version. CMakeLists.txt decides; the others follow it."""
import json, pathlib, re
from collections.abc import Iterator

NUMBER = r"[0-9]+\.[0-9]+\.[0-9]+"
RELEASES = "docs/releases"
UI = "services/rustqueue-console/ui/"
# File, what the field is called, and where it stands; every occurrence counts.
FIELDS = (
    ("CMakeLists.txt", "project version", r"^project\(rustqueue VERSION ([^ )]+)"),
    ("helm/rustqueue/Chart.yaml", "version", r"^version: *(\S+)"),
    ("helm/rustqueue/Chart.yaml", "appVersion", r"^appVersion: *(\S+)"),
    ("k8s/operator.yaml", "image of the operator", r"image: *\S*rustqueue-operator:(\S+)"),
    ("docs/operations/kubernetes.md", "images", r"rustqueue(?:-operator)?:(%s)" % NUMBER),
    ("docs/install.md", "version in the commands", r"^V=(\S+)"),
    ("README.md", "current release", r"^- \*\*Release\*\*: \[([^]]+)\]"),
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
    package, lock = (json.loads((root / UI / name).read_text()) for name in ("package.json", "package-lock.json"))
    yield UI + "package.json", package.get("version")
    yield UI + "package-lock.json", lock.get("version")
    yield UI + "package-lock.json, its package", lock.get("packages", {}).get("", {}).get("version")


def out_of_step(root: pathlib.Path, version: str) -> list[str]:
    """A line for each place that does not say `version`."""
    lines = ["%s: %s" % (field, value or "missing") for field, value in found(root) if value != version]
    notes = "%s/v%s.md" % (RELEASES, version)
    return lines + ([] if (root / notes).is_file() else [notes + ": missing"])
