// The one rule for counts of messages: what a silent Broker reported last still counts, and the sum is marked "at least".
import type { Clients } from "../data/clients";
import type { Missing } from "../data/snapshot";

export type Counted<Key extends string> = Record<Key, number> & { missing: Record<Key, number> | null };

export const total = <Key extends string>(of: Counted<NoInfer<Key>>, key: Key): number => of[key] + (of.missing?.[key] ?? 0);

export const unfinished = (of: Counted<"waiting" | "in_flight" | "deferred">) => total(of, "waiting") + total(of, "in_flight") + total(of, "deferred");

/** A live answer is newer than the snapshot, so a Broker that is back must not count twice. */
export function stillMissing(missing: Missing | null, owners: readonly Pick<Clients["owners"][number], "broker" | "error">[]): Missing | null {
  return owners.some(({ broker, error }) => error === null && missing?.owners.includes(broker) === true) ? null : missing;
}
