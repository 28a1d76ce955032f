// The address of what is shown: `#topics?q=order&sort=-waiting&topic=orders&channel=billing`. Whoever opens it sees the same.
export const PAGES = ["overview", "topics", "find", "brokers", "storage", "operations", "configuration"] as const;
export type Page = (typeof PAGES)[number];
const KEYS = ["q", "only", "sort", "page", "topic", "channel", "show", "id", "unique_id", "broker"] as const;
export type Query = Readonly<Partial<Record<(typeof KEYS)[number], string>>>;

export interface Address {
  page: Page;
  query: Query;
}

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

export const isTopicName = (text: string): boolean => text.length <= 64 && /^[\w.-]+(#ephemeral)?$/.test(text);

/** Its case and its spaces count, so it is never tidied up as a job's ID is. */
export const isUniqueId = (text: string): boolean => /^\P{Cc}+$/u.test(text) && new TextEncoder().encode(text).length <= 128;
