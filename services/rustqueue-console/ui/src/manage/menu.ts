// What can be done with a Topic or Channel as it is.
import type { Channel, Managed, Topic } from "../data/snapshot";
import type { Action } from "./changeRequest";

type Thing = Pick<Managed, "managed_phase"> & { paused: boolean };

function actions({ managed_phase, paused }: Thing, configure: Action[]): Action[] {
  switch (managed_phase) {
    case "ACTIVE":
      return [...configure, paused ? "unpause" : "pause", "empty", "delete"];
    case "FAILED":
      return ["retry"];
    case "TOMBSTONED":
      return ["create"];
    default:
      return [];
  }
}

export const topicActions = (topic: Thing) => actions(topic, ["configure"]);

/** Those that come and go with their client are not managed, and while its Topic changes no other Channel is. */
export const channelActions = (topic: Pick<Topic, "managed_phase">, channel: Thing & Pick<Channel, "ephemeral">) =>
  channel.ephemeral || topic.managed_phase !== "ACTIVE" ? [] : actions(channel, []);

/** Its name is free again and nothing is left of it. */
const isGone = (of: Managed, now: number) => of.managed_phase === "TOMBSTONED" && (of.tombstone_until_ms ?? 0) <= now;

/** The moments at which one of them or of their Channels is gone. */
export function departures(topics: readonly Topic[]): number[] {
  const moments: number[] = [];
  const note = (of: Managed) => {
    if (isGone(of, Infinity)) moments.push(of.tombstone_until_ms ?? 0);
  };
  for (const topic of topics) {
    note(topic);
    topic.channels.forEach(note);
  }
  return moments;
}

/** Without those that are gone. */
export function present(topics: readonly Topic[], now: number): Topic[] {
  return topics.filter((t) => !isGone(t, now)).map((t) => (t.channels.some((c) => isGone(c, now)) ? { ...t, channels: t.channels.filter((c) => !isGone(c, now)) } : t));
}
