import { useSnapshot } from "../data/cluster";
import type { Broker, Observation, Topic } from "../data/snapshot";
import { format } from "../lib/address";
import { byBroker } from "../lib/byBroker";
import { latency, p95 } from "../lib/format";
import { useFormat } from "../lib/useFormat";
import { Count, useFigure } from "../parts/Count";
import { Meter } from "../parts/Meter";
import { Facts, Panel } from "../parts/Panel";
import { State } from "../parts/State";
import { Table, type Column } from "../parts/Table";
import { Tile, Tiles } from "../parts/Tile";
import { Title } from "../parts/Title";
import { useSay } from "../text/text";

const LATENCIES = ["fsync", "group_commit_wait", "payload_read", "scrub", "gc"] as const;

export function Storage() {
  const say = useSay();
  const { count, bytes, percent } = useFormat();
  const { storage, brokers, cluster, topics, anomalies, complete } = useSnapshot();
  const state = ({ name, observation: there }: Broker) => {
    if (there === null) return "unknown";
    const has = (code: string) => anomalies.some((a) => a.code === code && a.subject === name);
    if (has("storage_stalled")) return "stalled";
    if (there.disk.pressure) return "pressure";
    if (!there.readiness.storage_healthy) return "failed";
    return has("disk_filling") ? "filling" : has("broker_slow") ? "slow" : "healthy";
  };
  const figure = useFigure(complete);
  const sum = (value: number) => figure(value, bytes);
  const each = (write: (there: Observation) => string) => byBroker(brokers.flatMap((b) => (b.observation === null ? [] : [[b.name, write(b.observation)] as const])));
  const claims: Column<Broker>[] = [
    { key: "claim", title: "claim", from: "wide", by: (b) => b.pvc?.name ?? null, cell: (b) => (b.pvc === null ? "–" : `${b.pvc.name} (${b.pvc.capacity || b.pvc.requested})`) },
  ];
  const disk = (b: Broker) => b.observation?.disk ?? null;
  const size = (value: number | undefined) => (value === undefined ? "–" : bytes(value));
  const columns: Column<Broker>[] = [
    { key: "name", title: "broker", by: (b) => b.name, cell: (b) => b.name },
    { key: "state", title: "state", by: state, cell: (b) => <State word={state(b)} /> },
    { key: "disk", title: "disk", number: true, by: (b) => disk(b)?.used_percent ?? null, cell: (b) => (b.observation === null ? "–" : <Meter percent={b.observation.disk.used_percent} alarm={b.observation.disk.pressure} />) },
    { key: "free", title: "free", number: true, from: "medium", by: (b) => disk(b)?.available_bytes ?? null, cell: (b) => size(disk(b)?.available_bytes) },
    { key: "capacity", title: "capacity", number: true, from: "medium", by: (b) => disk(b)?.total_bytes ?? null, cell: (b) => size(disk(b)?.total_bytes) },
    { key: "segments", title: "segments", number: true, from: "wide", by: (b) => b.observation?.storage.segment_bytes ?? null, cell: (b) => size(b.observation?.storage.segment_bytes) },
    ...(cluster.source === "kubernetes" ? claims : []),
  ];
  const space: Column<Topic>[] = [
    { key: "topic", title: "topic", by: (t) => t.name, cell: (t) => <a href={format("topics", { topic: t.name })}>{t.name}</a> },
    { key: "bytes", title: "onDisk", number: true, by: (t) => t.segment_bytes, cell: (t) => <OnDisk topic={t} /> },
    { key: "stored", title: "stored", tip: "storedTip", number: true, from: "medium", by: (t) => t.stored_messages, cell: (t) => <Count value={t.stored_messages} of={t} /> },
  ];
  const largest = [...topics].sort((a, b) => b.segment_bytes - a.segment_bytes).slice(0, 10);
  return (
    <>
      <Title title={say("storage")} />
      <Tiles>
        <Tile label={say("capacity")} value={sum(storage.total_bytes)} />
        <Tile label={say("free")} value={sum(storage.available_bytes)} sub={storage.used_percent === null ? undefined : say("usedSub", { value: percent(storage.used_percent) })} alarm={storage.pressure_brokers.length > 0} />
        <Tile label={say("segments")} value={sum(storage.segment_bytes)} sub={say("files", { count: figure(storage.segment_count, count) })} />
      </Tiles>
      <Table title={say("brokers")} columns={columns} rows={brokers} id={(b) => b.name} sort="-disk" empty={say("noBrokers")} />
      <Table title={say("largest")} columns={space} rows={largest} id={(t) => t.name} sort="-bytes" empty={say(complete ? "noTopics" : "noneKnown")} />
      <Panel title={say("latencies")}>
        <Tiles>
          {LATENCIES.map((name) => (
            <Tile key={name} label={say(name)} value={latency(p95(storage[name])) ?? "–"} sub={say("measured", { count: count(storage[name].count) })} />
          ))}
        </Tiles>
      </Panel>
      {brokers.some((b) => b.observation !== null) && (
        <Panel title={say("watermarks")}>
          <Facts
            of={[
              [say("high"), each((b) => `${b.disk.high_watermark_percent} %`)],
              [say("low"), each((b) => `${b.disk.low_watermark_percent} %`)],
              [say("minFree"), each((b) => bytes(b.disk.min_free_bytes))],
              [say("pressure"), storage.pressure_brokers.join(", ") || say("nobodyPressed")],
              [say("dataFormat"), each((b) => String(b.node.data_format))],
              [say("featureLevel"), cluster.source === "kubernetes" ? cluster.active_storage_feature_level : null],
            ]}
          />
        </Panel>
      )}
    </>
  );
}

function OnDisk({ topic }: { topic: Topic }) {
  const { bytes } = useFormat();
  return useFigure(topic.missing === null)(topic.segment_bytes, bytes);
}
