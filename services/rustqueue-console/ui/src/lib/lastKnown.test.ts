import { expect, test } from "vitest";
import { channel } from "../data/samples";
import { stillMissing, total, unfinished } from "./lastKnown";

const missing = { owners: ["b1"], last_seen_at_ms: 0, stored_messages: 0, waiting: 77, in_flight: 2, deferred: 1 };

test("what a silent Broker reported last still counts", () => {
  expect(total(channel("c", { waiting: 3, missing }), "waiting")).toBe(80);
  expect(unfinished(channel("c", { waiting: 3, missing }))).toBe(83);
  expect(total(channel("c", { waiting: 3 }), "waiting")).toBe(3);
});

test("a Broker that is back does not count twice", () => {
  expect(stillMissing(missing, [{ broker: "b0", error: null }, { broker: "b1", error: "timed out" }])).toBe(missing);
  expect(stillMissing(missing, [{ broker: "b1", error: null }])).toBeNull();
});
