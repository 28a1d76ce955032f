// The dead letters of a Channel: the Topic that holds them, and the commands that list and redrive them. The page itself reads no message.
import type { Channel, Topic } from "../data/snapshot";
import { unfinished } from "./lastKnown";

export const lettersOf = (channel: Channel, topics: readonly Topic[]) => topics.find((t) => t.name === channel.dead_letter_topic);

/** If the dead-letter Topic has durable Channels, the letters are the backlog of the fullest one. */
const holder = (letters: Topic) => letters.channels.filter((c) => !c.ephemeral).sort((a, b) => b.depth - a.depth)[0];

/** Stored messages do not count, because they include letters that were already redriven. */
export function lettersKnown(letters: Topic): number {
  const unrouted = letters.channels.reduce((rest, c) => rest - c.waiting, letters.waiting);
  return unrouted + Math.max(0, ...letters.channels.filter((c) => !c.ephemeral).map(unfinished));
}

export function lettersCommand(verb: "list" | "redrive", topic: string, channel: string, letters: Topic, flags: string): string {
  const via = holder(letters);
  return channelCommand(`dead-letters ${verb}`, topic, channel, `${via === undefined ? "" : `--via ${via.name} `}${flags}`);
}

export function channelCommand(verb: string, topic: string, channel: string, options: string): string {
  const looksLikeOption = topic.startsWith("-") || channel.startsWith("-");
  return `rustqueuectl ${verb} ${looksLikeOption ? `${options} -- ${topic} ${channel}` : `${topic} ${channel} ${options}`}`;
}
