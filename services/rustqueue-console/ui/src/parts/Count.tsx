// The one way to show a figure of which a Broker's part is missing: "at least 6", or "unknown" instead of 0.
import type { Missing } from "../data/snapshot";
import { total, type Counted } from "../lib/lastKnown";
import { useFormat } from "../lib/useFormat";
import { useSay } from "../text/text";
import { Time } from "./Time";

type Write = (value: number) => string;

export function useFigure(complete: boolean) {
  const say = useSay();
  return (value: number, write: Write) => (complete ? write(value) : value === 0 ? say("state_unknown") : say("atLeast", { value: write(value) }));
}

/** The same with what silent Brokers reported last. */
export function useSum(complete: boolean) {
  const figure = useFigure(complete);
  return <Key extends string>(of: Counted<NoInfer<Key>>, key: Key, write: Write) => figure(total<Key>(of, key), write);
}

/** The same for a table's cell. */
export function Count({ value, missing, of }: { value: number; missing: Missing | null; of: "waiting" | "in_flight" | "deferred" | "stored_messages" | "unfinished" }) {
  const say = useSay();
  const { count } = useFormat();
  const figure = useFigure(missing === null);
  const more = missing === null || of === "in_flight" ? 0 : of === "unfinished" ? missing.waiting + missing.in_flight + missing.deferred : missing[of];
  if (more === 0) return <>{figure(value, count)}</>;
  return <span title={say("lastKnown", { count: count(more) })}>{figure(value + more, count)}</span>;
}

export function Unseen({ missing }: { missing: Missing | null }) {
  const say = useSay();
  if (missing?.last_seen_at_ms == null) return null;
  return (
    <small className="unseen">
      {say("lastSeen", { names: missing.owners.join(", ") })} <Time at={missing.last_seen_at_ms} />
    </small>
  );
}
