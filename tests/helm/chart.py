"""The chart, its definitions, and what Helm makes of them."""
import pathlib, subprocess
from typing import Any

import yaml

from tests.support import ROOT

Object = dict[str, Any]

CHART = ROOT / "helm" / "rustqueue"
RELEASE, NAMESPACE = "try", "prod"
KUBERNETES = "1.33.0"   # Helm's own default changes with its version, and from 1.34 the chart renders more.


def definition(plural: str) -> Object:
    """The fields of a kind of ours, as the chart's copy of its definition has them: {"spec": ..., "status": ...}"""
    whole = yaml.safe_load((CHART / "crds" / ("rustqueue.io_%s.yaml" % plural)).read_text())
    properties: Object = whole["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
    return properties


class Refused(Exception):
    """What Helm said instead of rendering."""


def helm(*arguments: str, stdin: str = "") -> str:
    done = subprocess.run(["helm", *arguments], input=stdin, capture_output=True, text=True)
    if done.returncode != 0:
        raise Refused(done.stderr.strip())
    return done.stdout


def render(values: Object | None = None, *arguments: str, release: str = RELEASE, of: pathlib.Path = CHART) -> str:
    """The manifests of an installation with these values, in the form that `kubectl apply` takes."""
    return helm("template", release, str(of), "--namespace", NAMESPACE, "--kube-version", KUBERNETES, "--values", "-", "--skip-tests", *arguments, stdin=yaml.safe_dump(values or {}))


def name_of(thing: Object) -> str:
    return "%s/%s" % (thing["kind"], thing["metadata"]["name"])


def objects(manifests: str) -> dict[str, Object]:
    """Kind/name -> the object."""
    return {name_of(o): o for o in yaml.safe_load_all(manifests) if o is not None}
