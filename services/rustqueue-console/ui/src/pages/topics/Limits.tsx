import { Tag } from "@carbon/react";
import type { Channel } from "../../data/snapshot";
import { useFormat } from "../../lib/useFormat";
import { Facts, Panel } from "../../parts/Panel";
import { useSay } from "../../text/text";

const TAGS = { rate: "limitedByRate", max_running: "limitedByRunning", max_running_per_key: "limitedByKey", rate_per_key: "limitedByKeyRate",
  move: "limitedByMove" } as const;

/** Names the limit that keeps a Channel's waiting messages back. */
export function LimitTag({ channel }: { channel: Channel }) {
  const say = useSay();
  if (channel.limited_by === undefined) return null;
  return <Tag size="sm">{say(TAGS[channel.limited_by])}</Tag>;
}

/** The limits that the topics file puts on all of a Channel's workers together. */
export function Limits({ channel: { rate, max_running, max_running_per_key, rate_per_key, waiting_for_key } }: { channel: Channel }) {
  const say = useSay();
  const { count } = useFormat();
  if ([rate, max_running, max_running_per_key, rate_per_key].every((limit) => limit === undefined)) return null;
  return (
    <Panel title={say("channelLimits")}>
      <Facts
        of={[
          [say("channelRate"), rate],
          [say("maxRunning"), max_running === undefined ? null : count(max_running)],
          [say("maxRunningPerKey"), max_running_per_key === undefined ? null : count(max_running_per_key)],
          [say("ratePerKey"), rate_per_key],
          [say("waitingForKey"), waiting_for_key === undefined ? null : count(waiting_for_key)],
        ]}
      />
    </Panel>
  );
}
