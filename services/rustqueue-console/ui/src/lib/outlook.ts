// Where a backlog is going, from its last two counts. Nothing is forecast while a Broker's part is missing.
import type { Channel } from "../data/snapshot";

export type Outlook = { kind: "unknown" | "empty" | "still" } | { kind: "growing"; perSecond: number } | { kind: "emptying" | "emptyingExceptDeferred"; seconds: number };

export function outlook(channel: Pick<Channel, "missing" | "depth" | "deferred" | "depth_change_per_second" | "deferred_change_per_second" | "empty_in_seconds">): Outlook {
  if (channel.missing !== null) return { kind: "unknown" };
  if (channel.depth === 0) return { kind: "empty" };
  const change = channel.depth_change_per_second;
  if (change === null) return { kind: "unknown" };
  // New delayed messages add to the depth, and are no backlog.
  const growth = change - Math.max(0, channel.deferred_change_per_second ?? 0);
  if (growth > 0 && channel.depth > channel.deferred) return { kind: "growing", perSecond: growth };
  if (change > 0) return { kind: "unknown" };
  if (channel.empty_in_seconds === null) return { kind: change === 0 ? "still" : "unknown" };
  // The pace of the consumers says nothing about messages that are not due.
  const due = Math.max(0, channel.depth - channel.deferred);
  if (due === 0) return { kind: "unknown" };
  return { kind: channel.deferred > 0 ? "emptyingExceptDeferred" : "emptying", seconds: (channel.empty_in_seconds * due) / channel.depth };
}
