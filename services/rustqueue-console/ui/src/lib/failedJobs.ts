// The addresses of a Channel's failed jobs, and what a retry or a discard has come to.
import type { FailedChange } from "../data/failedJobs";

export interface Target {
  topic: string;
  channel: string;
}

export const PERIODS = { all: 0, hour: 3_600_000, day: 86_400_000 } as const;
export type Period = keyof typeof PERIODS;

/** Which rows are shown. `cursors` has one entry for each page before this one. */
export interface View {
  id: string;
  period: Period;
  cursors: readonly string[];
}

export const UNFILTERED: View = { id: "", period: "all", cursors: [] };

export const isFiltered = (view: View) => view.id !== "" || view.period !== "all";

const ROUTES = "api/v1/management/dead-letters";

function address(route: string, values: Record<string, string>) {
  return `${ROUTES}${route}?${new URLSearchParams(Object.entries(values).filter(([, value]) => value !== "")).toString()}`;
}

export function pageAddress({ topic, channel }: Target, { id, period, cursors }: View, now: number) {
  return address("", { topic, channel, id, since_ms: period === "all" ? "" : String(Math.trunc(now - PERIODS[period])), after: cursors.at(-1) ?? "" });
}

/** It has only the totals, so it is cheap enough to poll. */
export const totalsAddress = ({ topic, channel }: Target) => address("", { topic, channel, limit: "1", errors: "false" });

/** A selected job: the dead letter's own ID, the ID that its row shows, and the view in which it was selected. */
export interface Pick {
  id: string;
  shown: string;
  view: string;
}

/** Without an ID, it is the change that is running. */
export const progressAddress = ({ topic, channel }: Target, id: string) => address("/progress", { topic, channel, id });

/** `gone` counts the jobs that somebody else had handled first. On a Broker that has failed, nobody knows that. */
export function outcome({ brokers }: FailedChange) {
  return {
    failures: brokers.filter((part) => part.error !== null),
    gone: brokers.reduce((sum, part) => sum + (part.error === null ? Math.max(0, part.total - part.done) : 0), 0),
    inDoubt: brokers.some((part) => part.in_doubt),
  };
}
