import { expect, test } from "vitest";
import { beside } from "./diagnoses";

const [stopped, growing] = [{ code: "no_consumer" }, { code: "backlog_growing" }];

test("an anomaly that the live reason names leaves only its advice", () => {
  expect(beside("no_clients", [stopped])).toEqual({ advised: [stopped], others: [] });
});

test("one that it contradicts is over, and one that it cannot judge stays", () => {
  expect(beside("clients_busy", [stopped, growing])).toEqual({ advised: [], others: [growing] });
  for (const why of [null, "unknown"]) expect(beside(why, [stopped]).others).toEqual([stopped]);
});

test("an owner that is left out is named once, and stays beside another reason", () => {
  const unread = { code: "owner_unread" };
  expect(beside("owner_unread", [unread, stopped])).toEqual({ advised: [unread], others: [] });
  expect(beside("timing_out", [unread]).others).toEqual([unread]);
});
