import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import { backlogs, lastKnownBacklogs } from "./backlogs";
import { stillMissing } from "./lastKnown";

const missing = { owners: ["b1"], last_seen_at_ms: 0, counted_at_ms: 0, stored_messages: 0, waiting: 77, in_flight: 2, deferred: 1 };

test("what a silent Broker reported last is listed apart, and outranks no backlog", () => {
  const topics = [topic("t", [channel("old", { missing }), channel("partly", { waiting: 2, missing: { ...missing, waiting: 90 } }), channel("live", { waiting: 3 })])];
  expect(backlogs(topics).map(({ of }) => of.name)).toEqual(["live", "partly"]);
  expect(lastKnownBacklogs(topics).map(({ of }) => of.name)).toEqual(["partly", "old"]);
});

test("a Broker that is back is no longer missing", () => {
  expect(stillMissing(missing, [{ broker: "b0", error: null }, { broker: "b1", error: "timed out" }])).toBe(missing);
  expect(stillMissing(missing, [{ broker: "b1", error: null }])).toBeNull();
});
