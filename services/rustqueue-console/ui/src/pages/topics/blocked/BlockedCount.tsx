import { Tag } from "@carbon/react";
import { useSnapshot } from "../../../data/cluster";
import type { Channel } from "../../../data/snapshot";
import { channelCommand } from "../../../lib/letters";
import { Command } from "../../../parts/Command";
import { usePhrase } from "../../../parts/Count";
import { Panel } from "../../../parts/Panel";
import { useSay } from "../../../text/text";
import { SwitchedOff } from "../Letters";

export function BlockedTag({ channel }: { channel: Channel }) {
  const phrase = usePhrase(channel.missing === null);
  return (channel.blocked_keys ?? 0) > 0 && <Tag size="sm" type="red">{phrase("blockedCount", channel.blocked_keys ?? 0)}</Tag>;
}

/** A Console that may not list blocked keys still knows how many there are. */
export function BlockedCount({ topic, channel }: { topic: string; channel: Channel }) {
  const say = useSay();
  const { cluster } = useSnapshot();
  if ((channel.blocked_keys ?? 0) === 0) return null;
  return (
    <Panel title={say("blockedTitle")}>
      <p>
        <BlockedTag channel={channel} /> {say("blockedAbout")}
      </p>
      <SwitchedOff />
      <Command about={say("next_key_blocked")} line={channelCommand("keys blocked", topic, channel.name, cluster.ctl_flags)} />
    </Panel>
  );
}
