// The one way to show a figure of which a Broker's part is missing: "at least 6", or "unknown" instead of 0.
import type { Missing } from "../data/snapshot";
import { unfinished } from "../lib/lastKnown";
import { useFormat } from "../lib/useFormat";
import { useSay, type Key } from "../text/text";
import { Time } from "./Time";

type Write = (value: number) => string;

export function useFigure(complete: boolean) {
  const say = useSay();
  return (value: number, write: Write) => (complete ? write(value) : value === 0 ? say("state_unknown") : say("atLeast", { value: write(value) }));
}

/** The same inside a text such as "{count} stored". Null if the figure is unknown, because "unknown stored" says nothing. */
export function usePhrase(complete: boolean) {
  const say = useSay();
  const { count } = useFormat();
  const figure = useFigure(complete);
  return (text: Key, value: number, write: Write = count) => (complete || value > 0 ? say(text, { count: figure(value, write) }) : null);
}

/** The same for a table's cell. */
export function Count({ value, of, write }: { value: number | null; of: { missing: Missing | null }; write?: Write }) {
  const { count } = useFormat();
  const figure = useFigure(of.missing === null);
  return value === null ? "–" : figure(value, write ?? count);
}

/** What silent Brokers had at their last count, and when that was. No other figure includes it. */
export function Unseen({ missing }: { missing: Missing | null }) {
  const say = useSay();
  const { count } = useFormat();
  if (missing?.counted_at_ms == null) return null;
  return (
    <small className="unseen">
      {say(unfinished(missing) === 0 ? "lastKnownNone" : "lastKnown", { names: missing.owners.join(", "), count: count(unfinished(missing)) })} <Time at={missing.counted_at_ms} withAge />
    </small>
  );
}
