// A setting that each Broker has for itself.

/** The value alone if all Brokers agree, and otherwise each value with its Brokers. */
export function byBroker(values: readonly (readonly [broker: string, value: string])[]): string {
  const groups = new Map<string, string[]>();
  for (const [broker, value] of values) groups.set(value, [...(groups.get(value) ?? []), broker]);
  return [...groups].map(([value, brokers]) => (groups.size === 1 ? value : `${value} (${brokers.join(", ")})`)).join("; ");
}
