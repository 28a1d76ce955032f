import { Tag } from "@carbon/react";
import type { Channel } from "../../data/snapshot";
import { useFormat } from "../../lib/useFormat";
import { Facts, Panel } from "../../parts/Panel";
import { useSay } from "../../text/text";

/** Names the limit that keeps a Channel's waiting messages back. */
export function LimitTag({ channel }: { channel: Channel }) {
  const say = useSay();
  if (channel.limited_by === undefined) return null;
  return <Tag size="sm">{say(channel.limited_by === "rate" ? "limitedByRate" : "limitedByRunning")}</Tag>;
}

/** The limits that the topics file puts on all of a Channel's workers together. */
export function Limits({ channel: { rate, max_running } }: { channel: Channel }) {
  const say = useSay();
  const { count } = useFormat();
  if (rate === undefined && max_running === undefined) return null;
  return (
    <Panel title={say("channelLimits")}>
      <Facts
        of={[
          [say("channelRate"), rate],
          [say("maxRunning"), max_running === undefined ? null : count(max_running)],
        ]}
      />
    </Panel>
  );
}
