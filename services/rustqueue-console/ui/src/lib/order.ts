// The order of a table's rows: by a column, and held while a person is at the table, so that nothing moves away under the pointer.
export type Value = string | number | null;

export interface Sort {
  key: string;
  down: boolean;
}

export const parseSort = (text: string): Sort => (text.startsWith("-") ? { key: text.slice(1), down: true } : { key: text, down: false });
export const formatSort = ({ key, down }: Sort) => (down ? `-${key}` : key);

// One for all: localeCompare with options makes a collator for each comparison.
const collator = new Intl.Collator("en", { numeric: true });

function compare(a: Exclude<Value, null>, b: Exclude<Value, null>): number {
  if (typeof a === "number" && typeof b === "number") return a - b;
  return a === b ? 0 : collator.compare(String(a), String(b));
}

/** What is unknown comes last either way; equals stand by name. */
export function sorted<Row>(rows: readonly Row[], by: (row: Row) => Value, down: boolean, id: (row: Row) => string): Row[] {
  const keyed = rows.map((row) => ({ row, value: by(row), name: id(row) }));
  keyed.sort(({ value: a, name: x }, { value: b, name: y }) => {
    if (a === null || b === null) return a === b ? compare(x, y) : a === null ? 1 : -1;
    return (down ? -compare(a, b) : compare(a, b)) || compare(x, y);
  });
  return keyed.map(({ row }) => row);
}

/** The rows in the order that they had, each as it is now; one that is gone stays as it was, and new ones stand at the end. */
export function held<Row>(before: readonly Row[], now: readonly Row[], id: (row: Row) => string): Row[] {
  const left = new Map(now.map((row) => [id(row), row]));
  const kept = before.map((row) => {
    const current = left.get(id(row)) ?? row;
    left.delete(id(row));
    return current;
  });
  return [...kept, ...left.values()];
}
