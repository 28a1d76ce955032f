// Which Topics are shown: every word must stand in the name of the Topic or of one of its Channels, and each chip must hold.
import type { Channel, Topic } from "../data/snapshot";
import { backlogs, lastKnownBacklogs } from "./backlogs";

export const CHIPS = ["backlog", "paused", "unread", "closed", "failed", "starred"] as const;
export type Chip = (typeof CHIPS)[number];

export const chips = (text = ""): Chip[] => CHIPS.filter((chip) => text.split(",").includes(chip));

export const toggled = (on: readonly Chip[], chip: Chip) => CHIPS.filter((c) => (c === chip) !== on.includes(c)).join(",");

/** No client is there. That is unknown while one of its Brokers doesn't respond. */
export const unread = (channel: Channel): boolean => channel.client_count === 0 && channel.missing === null;

/** The connections of all its Channels; null if no Broker of one of them responds. HTTP workers have none. */
export function connections(topic: Pick<Topic, "channels">): number | null {
  return topic.channels.reduce<number | null>((sum, c) => (sum === null || c.client_count === null ? null : sum + c.client_count - (c.http_clients ?? 0)), 0);
}

/** The Channel with the most unfinished messages. */
export function worst(topic: Topic): Channel | null {
  return backlogs([topic])[0]?.channel ?? null;
}

const HOLDS: Record<Chip, (topic: Topic, starred: readonly string[]) => boolean> = {
  backlog: (topic) => backlogs([topic]).length + lastKnownBacklogs([topic]).length > 0,
  paused: (topic) => topic.paused || topic.channels.some((c) => c.paused),
  unread: (topic) => topic.channels.some(unread) || (topic.channels.length === 0 && topic.stored_messages > 0),
  closed: (topic) => topic.home_state !== undefined,
  failed: (topic) => [topic, ...topic.channels].some((one) => one.managed_phase === "FAILED"),
  starred: (topic, starred) => starred.includes(topic.name),
};

/** A Channel counts under its full name, `sms/sender`, which is how findings print it. */
const isNamed = (topic: Topic, word: string) => topic.name.toLowerCase().includes(word) || topic.channels.some((c) => `${topic.name}/${c.name}`.toLowerCase().includes(word));

export function matching(words: string, on: readonly Chip[], starred: readonly string[]): (topic: Topic) => boolean {
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
  return (topic) => wanted.every((word) => isNamed(topic, word)) && on.every((chip) => HOLDS[chip](topic, starred));
}
