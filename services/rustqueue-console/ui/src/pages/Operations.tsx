import { SelectableTag } from "@carbon/react";
import { useSnapshot } from "../data/cluster";
import type { Condition, KubeEvent, Operation } from "../data/snapshot";
import { replace, useAddress } from "../lib/useAddress";
import { Facts, Panel } from "../parts/Panel";
import { State } from "../parts/State";
import { Table, type Column } from "../parts/Table";
import { Time } from "../parts/Time";
import { Title } from "../parts/Title";
import { Reported, Verbatim } from "../parts/Words";
import { useSay } from "../text/text";

export function Operations() {
  const say = useSay();
  const { cluster, conditions, current_operation: current, operation_history, events } = useSnapshot();
  const { query } = useAddress();
  const changes = query.only === "changes";
  if (cluster.source === "list") return <WithoutKubernetes title={say("operations")} />;
  return (
    <>
      <Title title={say("operations")} />
      <Panel title={say("current")}>{current === null ? <p className="empty">{say("noOperation")}</p> : <Current operation={current} />}</Panel>
      <Table title={say("conditions")} columns={CONDITIONS} rows={conditions} id={(c) => c.type} sort="type" empty={say("none")} />
      <Table title={say("operationHistory")} columns={HISTORY} rows={operation_history} id={(o) => `${o.id ?? ""} ${o.startedAt ?? ""}`} sort="-started" empty={say("none")} />
      <SelectableTag size="md" text={say("onlyChanges")} selected={changes} onChange={() => replace({ only: changes ? "" : "changes", page: "" })} />
      <Table title={say("events")} columns={EVENTS} rows={changes ? events.filter(changed) : events} question={String(changes)} id={(e) => `${e.at} ${e.object} ${e.reason} ${e.message}`} sort="-at" empty={say("none")} />
    </>
  );
}

/** Who changed what in the Console, and what came of it. */
const changed = (event: KubeEvent) => event.reason.startsWith("ConsoleManagement");

export function WithoutKubernetes({ title }: { title: string }) {
  const say = useSay();
  return (
    <>
      <Title title={title} />
      <p className="empty">{say("withoutKubernetes")}</p>
    </>
  );
}

const BAD_IF_TRUE = ["Degraded", "Stalled"];
const NEITHER = ["Progressing", "Maintenance", "ReconciliationPaused", "OrphanedPVCs", "NewInstallation"];

/** For most conditions, `True` is the good news. */
function colourOf({ type, status }: Condition) {
  if (NEITHER.includes(type) || status === "Unknown") return "gray";
  return (status === "True") === BAD_IF_TRUE.includes(type) ? "red" : "green";
}

const CONDITIONS: Column<Condition>[] = [
  { key: "type", title: "type", by: (c) => c.type, cell: (c) => <Verbatim text={c.type} /> },
  { key: "status", title: "status", by: (c) => c.status, cell: (c) => <State word={c.status} colour={colourOf(c)} /> },
  { key: "reason", title: "reason", from: "medium", by: (c) => c.reason ?? null, cell: (c) => <Verbatim text={c.reason} /> },
  { key: "message", title: "message", from: "wide", by: (c) => c.message ?? null, cell: (c) => <Verbatim text={c.message} /> },
  { key: "since", title: "changed", number: true, by: (c) => c.lastTransitionTime ?? null, cell: (c) => <Time at={c.lastTransitionTime} /> },
];

const HISTORY: Column<Operation>[] = [
  { key: "kind", title: "kind", by: (o) => o.kind ?? null, cell: (o) => <Reported text={o.kind ?? o.id} /> },
  { key: "phase", title: "phase", by: (o) => o.phase ?? null, cell: (o) => <State word={o.phase ?? ""} /> },
  { key: "target", title: "target", from: "medium", by: (o) => o.target ?? null, cell: (o) => o.target },
  { key: "message", title: "message", from: "wide", by: (o) => o.message ?? null, cell: (o) => <Verbatim text={o.message} /> },
  { key: "started", title: "started", number: true, by: (o) => o.startedAt ?? null, cell: (o) => <Time at={o.startedAt} /> },
  { key: "completed", title: "completed", number: true, from: "medium", by: (o) => o.completedAt ?? null, cell: (o) => <Time at={o.completedAt} /> },
];

const EVENTS: Column<KubeEvent>[] = [
  { key: "reason", title: "reason", by: (e) => e.reason, cell: (e) => <Verbatim text={e.reason} /> },
  { key: "at", title: "time", number: true, by: (e) => e.at, cell: (e) => <Time at={e.at} /> },
  { key: "kind", title: "type", from: "medium", by: (e) => e.type_, cell: (e) => <Reported text={e.type_} /> },
  { key: "object", title: "object", from: "medium", by: (e) => e.object, cell: (e) => e.object },
  { key: "message", title: "message", by: (e) => e.message, cell: (e) => <Verbatim text={e.count > 1 ? `${e.message} (×${e.count})` : e.message} /> },
];

export function Current({ operation }: { operation: Operation }) {
  const say = useSay();
  return (
    <Facts
      of={[
        [say("kind"), operation.kind && <Reported key="kind" text={operation.kind} />],
        [say("phase"), <State key="phase" word={operation.phase ?? ""} />],
        [say("target"), operation.target],
        [say("broker"), operation.currentBroker],
        [say("message"), operation.message && <Verbatim key="message" text={operation.message} />],
        [say("revision"), operation.revision],
        [say("started"), <Time key="started" at={operation.startedAt} />],
      ]}
    />
  );
}
