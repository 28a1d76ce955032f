import type { Missing } from "../data/snapshot";
import { total, type Counted } from "../lib/lastKnown";
import { useFormat } from "../lib/useFormat";
import { useSay } from "../text/text";
import { Time } from "./Time";

/** A sum over Brokers: "at least" when one that does not answer had more. */
export function Count({ value, missing, of }: { value: number; missing: Missing | null; of: "waiting" | "in_flight" | "deferred" | "stored_messages" | "unfinished" }) {
  const say = useSay();
  const { count } = useFormat();
  const more = missing === null ? 0 : of === "unfinished" ? missing.waiting + missing.in_flight + missing.deferred : missing[of];
  if (more === 0) return <>{count(value)}</>;
  return <span title={say("lastKnown", { count: count(more) })}>{say("atLeast", { value: count(value + more) })}</span>;
}

/** The same as text, for a tile. */
export function useSum(complete: boolean) {
  const say = useSay();
  return <Key extends string>(of: Counted<NoInfer<Key>>, key: Key, write: (value: number) => string) => {
    const value = write(total<Key>(of, key));
    return complete ? value : say("atLeast", { value });
  };
}

export function Unseen({ missing }: { missing: Missing | null }) {
  const say = useSay();
  if (missing === null) return null;
  return (
    <small className="unseen">
      {say("lastSeen", { names: missing.owners.join(", ") })} <Time at={missing.last_seen_at_ms} />
    </small>
  );
}
