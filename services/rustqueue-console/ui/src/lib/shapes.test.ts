import { expect, test } from "vitest";
import type { Sample } from "../data/snapshot";
import { byBroker } from "./byBroker";
import { flat } from "./flat";
import { short } from "./format";
import { outlook } from "./outlook";
import { points, tickLabel } from "./trend";

test("settings are lines with dotted names, and objects in lists stay readable", () => {
  expect(flat({ a: { b: 1, c: [] }, d: ["x", "y"], e: [{ key: "k" }], f: null, g: {} })).toEqual([
    ["a.b", "1"],
    ["a.c", ""],
    ["d", "x, y"],
    ["e", '{"key":"k"}'],
    ["f", "null"],
    ["g", "{}"],
  ]);
});

test("a limit names its Brokers only where they differ", () => {
  expect(byBroker([["a", "1 GiB"], ["b", "1 GiB"]])).toBe("1 GiB");
  expect(byBroker([["a", "1 GiB"], ["b", "1 TiB"], ["c", "1 GiB"]])).toBe("1 GiB (a, c); 1 TiB (b)");
});

test("a backlog grows, stands still, or is empty some time", () => {
  const of = (depth: number, change: number | null, seconds: number | null = null) => outlook({ missing: null, depth, deferred: 0, depth_change_per_second: change, empty_in_seconds: seconds }).kind;
  expect([of(0, 5), of(9, null), of(9, 3), of(9, 0), of(9, -3, 3)]).toEqual(["empty", "unknown", "growing", "still", "emptying"]);
});

test("nothing is forecast from a part of the Brokers", () => {
  const missing = { owners: ["b"], last_seen_at_ms: 0, counted_at_ms: 0, stored_messages: 200, waiting: 200, in_flight: 0, deferred: 0 };
  expect(outlook({ missing, depth: 9, deferred: 0, depth_change_per_second: -3, empty_in_seconds: 3 }).kind).toBe("unknown");
});

test("new delayed messages are no growing backlog", () => {
  const of = (depth: number, change: number) => outlook({ missing: null, depth, deferred: 900, depth_change_per_second: change, deferred_change_per_second: 5, empty_in_seconds: null });
  expect([of(900, 5), of(902, 5), of(950, 8)]).toEqual([{ kind: "unknown" }, { kind: "unknown" }, { kind: "growing", perSecond: 3 }]);
});

test("the forecast promises no time for deferred messages", () => {
  const of = (deferred: number) => outlook({ missing: null, depth: 10, deferred, depth_change_per_second: -1, empty_in_seconds: 10 });
  expect([of(0), of(4), of(10)]).toEqual([{ kind: "emptying", seconds: 10 }, { kind: "emptyingExceptDeferred", seconds: 6 }, { kind: "unknown" }]);
});

test("a line has a gap where samples do not compare, and sums without a Broker are another line", () => {
  const sample = (waiting: number, gap: boolean, partial: boolean) => ({ at_ms: 1, waiting, gap, partial }) as Sample;
  const drawn = (...history: Sample[]) => points(history, [["Waiting", "waiting"]], (name) => `${name}+`).map((p) => [p.group, p.value]);
  expect(drawn(sample(5, false, false), sample(0, true, false))).toEqual([
    ["Waiting", null],
    ["Waiting", 5],
    ["Waiting", null],
  ]);
  expect(drawn(sample(5, false, false), sample(1, false, true)).slice(1)).toEqual([
    ["Waiting", 5],
    ["Waiting", null],
    ["Waiting+", null],
    ["Waiting+", null],
    ["Waiting+", 1],
  ]);
});

test("an axis of small counts does not repeat its labels", () => {
  const ticks = [0, 0.25, 0.5, 0.75, 1];
  expect(ticks.map((value) => tickLabel(value, (count) => count.toFixed(0)))).toEqual(["0", "", "", "", "1"]);
  expect(ticks.map((value) => tickLabel(value, (count) => short("en", count)))).toEqual(["0", "", "", "", "1"]);
  expect(ticks.map((value) => tickLabel(value, String))).toEqual(["0", "0.25", "0.5", "0.75", "1"]);
});
