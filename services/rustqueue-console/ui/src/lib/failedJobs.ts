// The addresses of a Channel's failed jobs, and what a retry or a discard has come to.
import type { ErrorGroup, FailedChange, FailedPage } from "../data/failedJobs";

export interface Target {
  topic: string;
  channel: string;
}

export const PERIODS = { all: 0, hour: 3_600_000, day: 86_400_000 } as const;
export type Period = keyof typeof PERIODS;

/** Which rows are shown. `cursors` has one entry for each page before this one. */
export interface View {
  id: string;
  /** A part of the error. */
  error: string;
  group: ErrorGroup | null;
  period: Period;
  isGrouped: boolean;
  cursors: readonly string[];
}

export const UNFILTERED: View = { id: "", error: "", group: null, period: "all", isGrouped: false, cursors: [] };

export const isFiltered = (view: View) => view.id !== "" || view.error !== "" || view.group !== null || view.period !== "all";

export const readsErrors = (view: View) => view.error !== "" || view.group !== null || view.isGrouped;

/** The Brokers read every failed job to count a search, so it is not repeated whenever one more fails. */
export const isSearch = (view: View) => readsErrors(view) || view.period !== "all";

/** A view as the API takes it, for the list and for a change to all of it. */
export type Filter = Readonly<Partial<{ id: string; error: string; group: string; since_ms: number }>>;

export function filterOf({ id, error, group, period }: View, now: number): Filter {
  const all = { id, error, group: group?.id ?? "", since_ms: period === "all" ? "" : Math.trunc(now - PERIODS[period]) };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ""));
}

const ROUTES = "api/v1/management/";

function address(route: string, values: Record<string, string | number>) {
  return `${ROUTES}${route}?${new URLSearchParams(Object.entries(values).flatMap(([name, value]) => (value === "" ? [] : [[name, String(value)]]))).toString()}`;
}

export const pageAddress = ({ topic, channel }: Target, filter: Filter, after = "", counts = false) => address("dead-letters", { topic, channel, ...filter, after, count: counts ? "true" : "" });

const PAGE_ROWS = 50;

/** A Broker reads only so far for one request, so a search goes on until it has a page or has seen every match. */
export async function filled(first: FailedPage, more: (after: string) => Promise<FailedPage>): Promise<FailedPage> {
  const all = first.counted_all === true ? (first.matching ?? Infinity) : Infinity;
  let page = first;
  while (page.next !== null && page.jobs.length < Math.min(PAGE_ROWS, all)) {
    const { jobs, next } = await more(page.next);
    page = { ...page, jobs: [...page.jobs, ...jobs], next };
  }
  return page.jobs.length < all ? page : { ...page, next: null };
}

/** Without errors it can be polled, because the Console logs every list that has them. */
export const blockedAddress = ({ topic, channel }: Target, errors: boolean) => address("blocked-keys", { topic, channel, limit: 200, errors: errors ? "" : "false" });

/** It has only the totals, so it is cheap enough to poll. */
export const totalsAddress = ({ topic, channel }: Target) => address("dead-letters", { topic, channel, limit: "1", errors: "false" });

/** A selected job: the dead letter's own ID, the ID that its row shows, and the view in which it was selected. */
export interface Pick {
  id: string;
  shown: string;
  view: string;
}

/** Without an ID, it is the change that is running. */
export const progressAddress = ({ topic, channel }: Target, id: string) => address("dead-letters/progress", { topic, channel, id });

export const isOfBlockedKey = ({ action }: { action: FailedChange["action"] }) => action === "retry_now" || action === "skip";

/** `gone` counts the jobs that somebody else had handled first. On a Broker that has failed, nobody knows that. */
export function outcome({ brokers }: FailedChange) {
  return {
    failures: brokers.filter((part) => part.error !== null),
    gone: brokers.reduce((sum, part) => sum + (part.error === null ? Math.max(0, part.total - part.done) : 0), 0),
    inDoubt: brokers.some((part) => part.in_doubt),
  };
}
