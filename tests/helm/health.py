"""The health script for Argo CD, in the Lua that Argo CD runs, on what the operator writes."""
from typing import Iterator

import lupa.lua51, yaml

from tests.helm import chart

PATCH = chart.ROOT / "k8s" / "argocd-health.yaml"
KEY = "resource.customizations.health.rustqueue.io_RustQueue"
DELIBERATE = ("RolloutPaused", "RolloutAwaitingApproval", "Maintenance", "Draining", "WaitingForKodoProducerRestart")


def queue(observed: int | None, message: str = "", phase: str = "", **conditions: str) -> chart.Object:
    """A RustQueue of generation 2."""
    status = {"observedGeneration": observed, "phase": phase, "message": message, "conditions": [{"type": kind, "status": value} for kind, value in conditions.items()]}
    return {"metadata": {"generation": 2}, "status": status} if observed is not None else {"metadata": {"generation": 2}}


CASES = [
    ("an object that the operator has not seen", queue(None), "Progressing"),
    ("a new object", queue(-1), "Progressing"),
    ("a changed object that was ready before", queue(1, "all is well", Ready="True"), "Progressing"),
    ("a ready queue", queue(2, "all is well", Ready="True", Stalled="False"), "Healthy"),
    ("a rollout", queue(2, "replacing queue-1", Ready="False", Progressing="True", Stalled="False"), "Progressing"),
    ("a queue that needs a person", queue(2, "only one Broker", Ready="False", Degraded="True", Stalled="True"), "Degraded"),
    *(("the phase " + phase, queue(2, "it waits", phase, Ready="False", Stalled="False"), "Suspended") for phase in DELIBERATE),
    ("a scale-down that needs a person", queue(2, "nobody consumes", "Draining", Ready="False", Stalled="True"), "Degraded"),
    ("a change during a pause of the rollout", queue(1, "paused", "RolloutPaused", Ready="False"), "Progressing"),
    ("paused reconciliation", {**queue(1, Ready="True"), "metadata": {"generation": 2, "annotations": {"rustqueue.io/pause-reconciliation": "true"}}}, "Suspended"),
]


def cases() -> Iterator[tuple[str, str | None]]:
    phases = (chart.ROOT / "core" / "api" / "phase.cc").read_text()
    yield "Argo CD: the operator has these phases", ", ".join(phase for phase in DELIBERATE if '"%s"' % phase not in phases) or None
    lua = lupa.lua51.LuaRuntime()
    judge = lua.eval("function(obj) %s end" % yaml.safe_load(PATCH.read_text())["data"][KEY])
    for name, thing, wanted in CASES:
        found = judge(lua.table_from(thing, recursive=True))
        good = found["status"] == wanted and (thing.get("status", {}).get("observedGeneration") != 2 or found["message"] == thing["status"]["message"])
        yield "Argo CD: " + name, None if good else "%s: %s" % (found["status"], found["message"])
