import { Tag } from "@carbon/react";
import { useCluster, useSnapshot } from "../../data/cluster";
import type { Topic } from "../../data/snapshot";
import { Time } from "../../parts/Time";
import { useSay } from "../../text/text";

/** A tick is only marked once `doctor` calls it overdue or its home is unavailable, because the figures on the page are always a few seconds old. */
export function NextTick({ topic }: { topic: Topic }) {
  const say = useSay();
  const { now } = useCluster();
  const stalled = useSnapshot().anomalies.some((a) => a.code === "schedule_stalled" && a.topic === topic.name) || topic.home_state !== undefined;
  const at = topic.declared?.next_tick_at_ms;
  if (at === undefined) return say("nextTickUnknown");
  return (
    <>
      <Time at={at} /> {stalled && at < now && <Tag size="sm" type="red">{say("overdue")}</Tag>}
    </>
  );
}
