// The address of what is shown: `#topics?q=order&sort=-waiting&topic=orders&channel=billing`. Whoever opens it sees the same.
export const PAGES = ["overview", "topics", "find", "brokers", "storage", "operations", "configuration"] as const;
export type Page = (typeof PAGES)[number];
export type Query = Readonly<Partial<Record<"q" | "only" | "sort" | "page" | "topic" | "channel" | "show" | "id" | "broker", string>>>;

export interface Address {
  page: Page;
  query: Query;
}

const KEYS = ["q", "only", "sort", "page", "topic", "channel", "show", "id", "broker"] as const;

export function parse(hash: string): Address {
  const [path = "", search = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const given = new URLSearchParams(search);
  const query: Partial<Record<(typeof KEYS)[number], string>> = {};
  for (const key of KEYS) {
    const value = given.get(key);
    if (value !== null && value !== "") query[key] = value;
  }
  return { page: PAGES.find((p) => p === path) ?? "overview", query };
}

export function format(page: Page, query: Query = {}): string {
  const search = new URLSearchParams();
  for (const key of KEYS) {
    const value = query[key];
    if (value !== undefined && value !== "") search.set(key, value);
  }
  const text = search.toString();
  return text === "" ? `#${page}` : `#${page}?${text}`;
}

/** A job's ID as the API takes it, or null if the text isn't one. */
export function jobId(text: string): string | null {
  const id = text.trim().toLowerCase();
  return /^[0-9a-f]{16}$/.test(id) ? id : null;
}
