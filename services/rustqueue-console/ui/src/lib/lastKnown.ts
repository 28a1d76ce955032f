// What a silent Broker reported last may be far from what it has now. So it is never added to a count, and is shown apart, with its age.
import type { Clients } from "../data/clients";
import type { Channel, Missing } from "../data/snapshot";

export const unfinished = (of: Pick<Missing, "waiting" | "in_flight" | "deferred">) => of.waiting + of.in_flight + of.deferred;

/** A live answer is newer than the snapshot, so a Broker that is back is no longer missing. */
export function stillMissing(missing: Missing | null, owners: readonly Pick<Clients["owners"][number], "broker" | "error">[]): Missing | null {
  return owners.some(({ broker, error }) => error === null && missing?.owners.includes(broker) === true) ? null : missing;
}

/** Leaves out the silent Brokers if the Channel has never been on any of them. */
export function withoutStrangers<Live extends Clients>(live: Live, channel: Pick<Channel, "owners" | "missing">): Live {
  const owners = live.owners.filter((owner) => owner.error === null);
  const mayHoldIt = channel.missing !== null || channel.owners.some((name) => !owners.some((owner) => owner.broker === name));
  return mayHoldIt ? live : { ...live, owners, complete: true, why: live.why_on_responding };
}
