// The one rule for counts of messages: what a silent Broker reported last still counts, and the sum is marked "at least".
import type { Clients } from "../data/clients";
import type { Channel, Missing } from "../data/snapshot";

export type Counted<Key extends string> = Record<Key, number> & { missing: Record<Key, number> | null };

/** What it had in flight doesn't count as that, because those workers have moved on. It is still unfinished. */
export const total = <Key extends string>(of: Counted<NoInfer<Key>>, key: Key): number => of[key] + (key === "in_flight" ? 0 : (of.missing?.[key] ?? 0));

export const unfinished = (of: Counted<"waiting" | "in_flight" | "deferred">) => total(of, "waiting") + of.in_flight + (of.missing?.in_flight ?? 0) + total(of, "deferred");

/** A live answer is newer than the snapshot, so a Broker that is back must not count twice. */
export function stillMissing(missing: Missing | null, owners: readonly Pick<Clients["owners"][number], "broker" | "error">[]): Missing | null {
  return owners.some(({ broker, error }) => error === null && missing?.owners.includes(broker) === true) ? null : missing;
}

/** Leaves out the silent Brokers if the Channel has never been on any of them. */
export function withoutStrangers<Live extends Clients>(live: Live, channel: Pick<Channel, "owners" | "missing">): Live {
  const owners = live.owners.filter((owner) => owner.error === null);
  const mayHoldIt = channel.missing !== null || channel.owners.some((name) => !owners.some((owner) => owner.broker === name));
  return mayHoldIt ? live : { ...live, owners, complete: true, why: live.why_on_responding };
}
