import { Tag } from "@carbon/react";
import { useSnapshot } from "../data/cluster";
import type { Broker } from "../data/snapshot";
import { format } from "../lib/address";
import { useAddress } from "../lib/useAddress";
import { useFormat } from "../lib/useFormat";
import { Anomalies } from "../parts/Anomalies";
import { Meter } from "../parts/Meter";
import { Facts, Panel } from "../parts/Panel";
import { Table, type Column } from "../parts/Table";
import { Tile, Tiles } from "../parts/Tile";
import { Time } from "../parts/Time";
import { Title } from "../parts/Title";
import { Reported } from "../parts/Words";
import { useSay } from "../text/text";
import { Entries, TroubledHomes } from "./topics/Home";

const version = (b: Broker) => b.observation?.node.version ?? b.image.split("/").at(-1) ?? "";
const connections = (b: Broker) => b.observation?.runtime.tcp_connections ?? null;
const disk = (b: Broker) => b.observation?.disk.used_percent ?? null;

export function Brokers() {
  const say = useSay();
  const { count } = useFormat();
  const { brokers, cluster } = useSnapshot();
  const { query } = useAddress();
  const one = brokers.find((b) => b.name === query.broker);
  if (one !== undefined) return <BrokerPage broker={one} />;
  const kubernetes: Column<Broker>[] = [
    { key: "node", title: "node", from: "wide", by: (b) => b.node_name, cell: (b) => b.node_name },
    { key: "claim", title: "claim", from: "wide", by: (b) => b.pvc?.capacity ?? null, cell: (b) => b.pvc?.capacity || b.pvc?.requested || "–" },
    { key: "restarts", title: "restarts", number: true, from: "medium", by: (b) => b.restarts, cell: (b) => count(b.restarts) },
  ];
  const columns: Column<Broker>[] = [
    { key: "name", title: "broker", by: (b) => b.name, cell: (b) => <a href={format("brokers", { broker: b.name })}>{b.name}</a> },
    { key: "id", title: "nodeId", by: (b) => b.node_id, cell: (b) => b.node_id ?? "–" },
    { key: "state", title: "state", by: (b) => Number(b.observation !== null) + Number(b.ready), cell: (b) => <BrokerState broker={b} /> },
    { key: "version", title: "version", from: "medium", by: version, cell: version },
    { key: "connections", title: "connected", number: true, from: "medium", by: connections, cell: (b) => show(connections(b), count) },
    { key: "disk", title: "disk", number: true, by: disk, cell: (b) => (b.observation === null ? "–" : <Meter percent={b.observation.disk.used_percent} alarm={b.observation.disk.pressure} />) },
    ...(cluster.source === "kubernetes" ? kubernetes : []),
  ];
  return (
    <>
      <Title title={say("brokers")} />
      <TroubledHomes />
      <Table title={say("brokers")} columns={columns} rows={brokers} id={(b) => b.name} sort="name" empty={say("noBrokers")} />
    </>
  );
}

const show = (value: number | null, how: (value: number) => string) => (value === null ? "–" : how(value));

export function BrokerState({ broker }: { broker: Broker }) {
  const say = useSay();
  const there = broker.observation;
  if (there === null) {
    return (
      <>
        <Tag size="sm" type="red">
          {say("silent")}
        </Tag>
        {broker.last_seen_at_ms !== null && (
          <small>
            {say("seen")} <Time at={broker.last_seen_at_ms} />
          </small>
        )}
      </>
    );
  }
  if (there.readiness.draining) return <Tag size="sm">{say("draining")}</Tag>;
  const ready = broker.ready && there.readiness.publish_ready;
  return (
    <Tag size="sm" type={ready ? "green" : "red"}>
      {say(ready ? "state_ready" : "notReady")}
    </Tag>
  );
}

function BrokerPage({ broker }: { broker: Broker }) {
  const say = useSay();
  const { count, short, bytes } = useFormat();
  const there = broker.observation;
  // The error of a silent Broker is all that its anomaly says.
  const anomalies = useSnapshot().anomalies.filter((a) => a.topic == null && a.subject === broker.name && a.code !== "broker_unreachable");
  const home = useSnapshot().homes.find((each) => each.node_id === broker.node_id);
  const yes = (value: boolean | undefined) => (value === undefined ? null : say(value ? "yes" : "no"));
  return (
    <>
      <Title named title={broker.name} path={[[say("brokers"), "#brokers"]]}>
        <BrokerState broker={broker} />
      </Title>
      {broker.error !== null && <p className="why"><Reported text={broker.error} /></p>}
      {anomalies.length > 0 && <Anomalies of={anomalies} />}
      {there !== null && (
        <Tiles>
          <Tile label={say("stored")} value={short(there.queue.aggregate.message_count)} exact={count(there.queue.aggregate.message_count)} sub={bytes(there.storage.segment_bytes)} />
          <Tile label={say("connected")} value={count(there.runtime.tcp_connections)} />
          <Tile label={say("requeued")} value={short(there.runtime.requeued_messages)} exact={count(there.runtime.requeued_messages)} sub={say("sinceStart")} />
          <Tile label={say("disk")} value={`${there.disk.used_percent} %`} sub={say("diskFree", { count: bytes(there.disk.available_bytes) })} alarm={there.disk.pressure} />
        </Tiles>
      )}
      <Panel title={say("about", { name: broker.name })}>
        <Facts
          of={[
            [say("nodeId"), broker.node_id],
            [say("homeOf"), home && <Entries key="home" of={home} />],
            [say("address"), broker.pod_ip],
            [say("version"), there?.node.version],
            [say("image"), broker.image],
            [say("node"), broker.node_name],
            [say("started"), broker.started_at === null ? null : <Time key="started" at={broker.started_at} />],
            [say("healthy"), yes(anomalies.some((a) => a.code === "storage_stalled") ? false : there?.readiness.storage_healthy)],
            [say("takesPublishes"), yes(there?.readiness.publish_ready)],
            [say("servesConsumers"), yes(there?.readiness.consume_ready)],
            [say("storageErrors"), there === null ? null : count(there.runtime.storage_errors)],
            [say("dataFormat"), there?.node.data_format],
          ]}
        />
      </Panel>
    </>
  );
}
