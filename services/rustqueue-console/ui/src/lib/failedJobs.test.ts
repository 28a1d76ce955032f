import { expect, test } from "vitest";
import { isFiltered, outcome, pageAddress, UNFILTERED } from "./failedJobs";

test("a page's address has only what narrows it, and the latest cursor", () => {
  const target = { topic: "orders", channel: "live#ephemeral" };
  expect(pageAddress(target, UNFILTERED, 0)).toBe("api/v1/management/dead-letters?topic=orders&channel=live%23ephemeral");
  expect(pageAddress(target, { id: "", period: "hour", cursors: ["1-1-1", "2-3-4"] }, 3_600_012.5)).toMatch(/&since_ms=12&after=2-3-4$/);
});

test("paging is not a filter", () => {
  expect([{ cursors: ["1-1-1"] }, { id: "1" }, { period: "day" as const }].map((change) => isFiltered({ ...UNFILTERED, ...change }))).toEqual([false, true, true]);
});

test("only a Broker that has finished can say that jobs were gone", () => {
  const failed = { broker: "b", total: 9, done: 1, error: "timed out", in_doubt: true };
  const brokers = [{ broker: "a", total: 5, done: 3, error: null, in_doubt: false }, failed];
  expect(outcome({ id: "", action: "retry", running: false, total: 14, done: 4, brokers })).toEqual({ failures: [failed], gone: 2, inDoubt: true });
});
