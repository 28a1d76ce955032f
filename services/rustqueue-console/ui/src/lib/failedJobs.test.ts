import { expect, test } from "vitest";
import type { FailedJob, FailedPage } from "../data/failedJobs";
import { filled, filterOf, isFiltered, outcome, pageAddress, UNFILTERED } from "./failedJobs";

test("a page's address has only what narrows it", () => {
  const target = { topic: "orders", channel: "live#ephemeral" };
  expect(pageAddress(target, filterOf(UNFILTERED, 0))).toBe("api/v1/management/dead-letters?topic=orders&channel=live%23ephemeral");
  expect(pageAddress(target, filterOf({ ...UNFILTERED, error: "a&b c", period: "hour" }, 3_600_012.5), "2-3-4")).toMatch(/&error=a%26b\+c&since_ms=12&after=2-3-4$/);
});

test("a search goes on past empty pages, and stops at its last match", async () => {
  const page = (ids: string[], next: string | null) => ({ jobs: ids.map((id) => ({ id }) as FailedJob), next }) as FailedPage;
  const pages: Record<string, FailedPage> = { a: page([], "b"), b: page(["2"], "c"), c: page([], null) };
  const asked: string[] = [];
  const more = (after: string) => Promise.resolve(pages[asked[asked.push(after) - 1] ?? ""] ?? page([], null));
  expect(await filled({ ...page(["1"], "a"), matching: 2, counted_all: true }, more)).toMatchObject(page(["1", "2"], null));
  expect(asked).toEqual(["a", "b"]);
  expect(await filled(page([], "a"), more)).toEqual(page(["2"], null));
});

test("paging is not a filter", () => {
  expect([{ cursors: ["1-1-1"] }, { id: "1" }, { period: "day" as const }].map((change) => isFiltered({ ...UNFILTERED, ...change }))).toEqual([false, true, true]);
});

test("only a Broker that has finished can say that jobs were gone", () => {
  const failed = { broker: "b", total: 9, done: 1, error: "timed out", in_doubt: true };
  const brokers = [{ broker: "a", total: 5, done: 3, error: null, in_doubt: false }, failed];
  expect(outcome({ id: "", action: "retry", running: false, total: 14, done: 4, brokers })).toEqual({ failures: [failed], gone: 2, inDoubt: true });
});
