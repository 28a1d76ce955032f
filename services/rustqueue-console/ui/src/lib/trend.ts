// The history as lines of a chart. Where samples do not compare, a line has a gap instead of a fall.
export interface Moment {
  at_ms: number;
  gap: boolean;
  /** Some Brokers are missing from its sums. */
  partial: boolean;
}

export type Sample<Key extends string> = Moment & Record<Key, number>;

export interface Point {
  group: string;
  date: number;
  value: number | null;
}

export type Series<Key extends string> = readonly (readonly [string, Key])[];

/** A line that has only begun stands at the right of a quarter of an hour. */
export const SPAN_MS = 15 * 60_000;

/** Sums of which a Broker is missing are lines of their own, with a name of their own. */
export function points<Key extends string>(history: readonly Sample<NoInfer<Key>>[], series: Series<Key>, atLeast: (name: string) => string, leastSpanMs = SPAN_MS): Point[] {
  const begin = (history.at(-1)?.at_ms ?? 0) - leastSpanMs;
  const early = (history[0]?.at_ms ?? begin) > begin;
  const line = (group: string, key: Key, partial: boolean): Point[] => [
    ...(early ? [{ group, date: begin, value: null }] : []),
    ...history.map((s) => ({ group, date: s.at_ms, value: s.gap || s.partial !== partial ? null : s[key] })),
  ];
  const some = history.some((s) => s.partial && !s.gap);
  return series.flatMap(([group, key]) => [...line(group, key, false), ...(some ? line(atLeast(group), key, true) : [])]);
}

/** A tick between two whole numbers has no label if it would read as one of them. */
export function tickLabel(value: number, write: (value: number) => string): string {
  return Number.isInteger(value) || ![Math.floor(value), Math.ceil(value)].map(write).includes(write(value)) ? write(value) : "";
}

/** The same as a table: a line a sample, the newest first. */
export function rows<Key extends string>(history: readonly Sample<NoInfer<Key>>[], series: Series<Key>): [number, ...(number | null)[]][] {
  return history.map((s): [number, ...(number | null)[]] => [s.at_ms, ...series.map(([, key]) => (s.gap ? null : s[key]))]).reverse();
}
