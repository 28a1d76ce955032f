"""helm/rustqueue/values.schema.json: below `queue` it is what the definition of RustQueue says, the rest stands here.

    python3 -m tests.helm.values_schema          prints it
    python3 -m tests.helm.values_schema --fix    writes the file
"""
import json, sys
from typing import Any

from tests.helm import chart

Schema = dict[str, Any]

# Set by other values of the chart, or never by a chart.
ELSEWHERE = ("consoleDeadLetterErrors", "consoleDeadLetters", "consoleManagementEnabled", "imagePullSecrets", "maintenance", "podSecurity")
# Texts that people write as numbers; the chart makes texts of them.
NUMBERS_TOO = ("cpuLimit", "cpuRequest", "memoryLimit", "memoryRequest", "producerRestartNonce", "restartNonce", "retryNonce")
# Of these the chart says itself what is wrong.
ANY_VALUE = {"cleanupEnabled": {"type": "boolean"}}
LABELS: Schema = {"type": "object", "additionalProperties": {"type": "string"}}
TOLERATIONS: Schema = {"type": "array", "items": {"type": "object"}}


def fields(needed: str = "", **properties: Schema) -> Schema:
    """`needed` are those whose default is lost, and with it the sense of the chart, when a values file has them without a value."""
    return {"type": "object", "additionalProperties": False, **({"required": needed.split()} if needed else {}), "properties": properties}


def switch(**properties: Schema) -> Schema:
    return fields("enabled", enabled=FLAG, **properties)


def text(*allowed: str) -> Schema:
    return {"type": "string", "enum": list(allowed)} if allowed else {"type": "string"}


def number(least: int) -> Schema:
    return {"type": "integer", "minimum": least}


FLAG: Schema = {"type": "boolean"}
PULL = text("Always", "IfNotPresent", "Never")
RESOURCES: Schema = {"type": "object"}


def of_field(name: str, definition: Schema) -> Schema:
    """What the chart accepts for a field of the definition. Bounds stay; a nullable field may be empty instead."""
    if name in ANY_VALUE:
        return ANY_VALUE[name]
    if definition.get("x-kubernetes-int-or-string"):
        return {"type": ["string", "number"]}
    out: Schema = {k: definition[k] for k in ("description", "type", "enum", "minimum", "maximum", "minLength", "maxItems", "pattern", "required") if k in definition}
    if definition.get("nullable"):
        out["type"] = [out["type"], "null"]
    if name in NUMBERS_TOO:
        out["type"] = ["string", "number"]
    if "items" in definition:
        out["items"] = of_field("", definition["items"])
    if "properties" in definition:
        out["properties"] = {n: of_field(n, d) for n, d in definition["properties"].items()}
        out["additionalProperties"] = False
    elif "additionalProperties" in definition:
        out["additionalProperties"] = of_field("", definition["additionalProperties"])
    return out


def queue() -> Schema:
    spec = {n: of_field(n, d) for n, d in chart.definition("rustqueues")["spec"]["properties"].items() if n not in ELSEWHERE}
    spec["image"].pop("minLength")
    for entry in (spec["topics"]["items"], spec["topics"]["items"]["properties"]["channels"]["items"]):
        entry["type"] = ["object", "string"]    # The chart makes an object of a name alone.
    spec["brokerConfig"] = {"type": "object"}   # The chart also takes sections, booleans and lists. The operator judges the keys.
    spec["imagePullPolicy"] = PULL
    spec["minFreeBytes"].update(type=["integer", "string", "null"])
    spec["storageFeatureLevel"].update(type=["integer", "null"])
    spec["proxyPreferSameNode"].update(type=["boolean", "null"])
    spec["kodoCompatibility"]["properties"].update(brokerMemoryRequest={"type": ["string", "number"]}, brokerCpuRequest={"type": ["string", "number"]})
    # The names of its Services and Pods begin with it.
    name = {"type": "string", "pattern": "^[a-z]([-a-z0-9]*[a-z0-9])?$", "maxLength": 52}
    return fields("create name", create=FLAG, name=name, replicas={**number(1), "type": ["integer", "null"]}, httpConsumers={"type": ["boolean", "null"]}, confirmTurnOff=number(0), **spec)


def console() -> Schema:
    # Names stand in one list with commas.
    name = {"type": "string", "pattern": r"^[^,\s]([^,]*[^,\s])?$"}
    host = {"type": "string", "pattern": r"^[-_A-Za-z0-9]+(\.[-_A-Za-z0-9]+)*$"}
    management = fields(enabled=FLAG, deadLetters=FLAG, deadLetterErrors=FLAG, unlockSeconds={**number(60), "maximum": 1800}, tombstoneSeconds={**number(60), "maximum": 86400},
                        userHeader={"type": "string", "pattern": "^[-_A-Za-z0-9]*$"}, users={"type": "array", "items": name}, hosts={"type": "array", "items": host})
    return fields("enabled pollIntervalSeconds catalogRefreshIntervalSeconds historyMinutes", enabled=FLAG, image=text(), imagePullPolicy=text("", "Always", "IfNotPresent", "Never"),
                  resources=RESOURCES, pollIntervalSeconds={**number(1), "maximum": 5}, catalogRefreshIntervalSeconds={**number(1), "maximum": 300},
                  historyMinutes={**number(1), "maximum": 60}, basePath=text(), management=management,
                  nodeSelector=LABELS, tolerations=TOLERATIONS, priorityClassName=text(), affinity={"type": "object"}, podAnnotations=LABELS,
                  allowedFrom=of_field("", chart.definition("rustqueues")["spec"]["properties"]["networkPolicy"]["properties"]["extraFrom"]))


def with_units(schema: Schema) -> Schema:
    """A size or a duration may be a text, which templates/_units.tpl reads."""
    for name, field in schema.get("properties", {}).items():
        if with_units(field).get("type") == "integer" and name.endswith(("Bytes", "Ms", "Seconds", "Minutes")):
            field["type"] = ["integer", "string"]
    return schema


def whole() -> Schema:
    image = fields("repository pullPolicy", repository=text(), tag=text(), pullPolicy=PULL)
    operator = fields("replicas image log podDisruptionBudget", replicas=number(0), image=image, log=text(), resources=RESOURCES,
                      nodeSelector=LABELS, tolerations=TOLERATIONS, priorityClassName=text(), podDisruptionBudget=switch(),
                      affinity={"type": "object"}, topologySpreadConstraints={"type": "array", "items": {"type": "object"}}, podAnnotations=LABELS)
    monitoring = fields(
        "serviceMonitor prometheusRule dashboards",
        serviceMonitor={**switch(interval=text(), scrapeTimeout=text(), labels=LABELS, relabelings={"type": "array", "items": {"type": "object"}}), "required": ["enabled", "interval"]},
        prometheusRule=switch(labels=LABELS),
        dashboards=switch(namespace=text(), labels=LABELS))
    secrets = {"type": "array", "items": fields("name", name={"type": "string", "minLength": 1})}
    out = fields("operator rbac crds queue console monitoring", nameOverride=text(), fullnameOverride=text(), imagePullSecrets=secrets, podSecurity=text("Fixed", "Platform"),
                 nodeSelector=LABELS, operator=operator, rbac=fields("clusterRead", clusterRead=FLAG), crds=fields("upgradeJob", upgradeJob=switch()), queue=queue(), console=console(),
                 monitoring=monitoring, test=fields(secretName=text(), args={"type": "array", "items": text()}))
    # What Helm itself passes to a chart that another one depends on, and the usual condition for doing so.
    out["properties"].update({"global": {"type": ["object", "null"]}, "enabled": FLAG})
    return {"$schema": "http://json-schema.org/draft-07/schema#", "title": "Values of the chart rustqueue", **with_units(out)}


def written() -> str:
    return json.dumps(whole(), indent=1, ensure_ascii=False) + "\n"


if __name__ == "__main__":
    if sys.argv[1:] == ["--fix"]:
        (chart.CHART / "values.schema.json").write_text(written())
    else:
        print(written(), end="")
