import { Tag } from "@carbon/react";
import { useCluster, useSnapshot } from "../../data/cluster";
import type { Declared } from "../../data/snapshot";
import { Time } from "../../parts/Time";
import { useSay } from "../../text/text";

/** A tick is only marked once `doctor` calls it overdue, because the figures on the page are always a few seconds old. */
export function NextTick({ topic, declared }: { topic: string; declared: Declared }) {
  const say = useSay();
  const { now } = useCluster();
  const stalled = useSnapshot().anomalies.some((a) => a.code === "schedule_stalled" && a.topic === topic);
  const at = declared.next_tick_at_ms;
  if (at === undefined) return say("nextTickUnknown");
  return (
    <>
      <Time at={at} /> {stalled && at < now && <Tag size="sm">{say("overdue")}</Tag>}
    </>
  );
}
