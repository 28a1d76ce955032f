import { expect, test } from "vitest";
import { adviceOf, beside } from "./diagnoses";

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

test("advice that the live reason or the detail has given is left out", () => {
  expect([undefined, "flowing", "clients_busy"].map((why) => adviceOf({ ...growing, detail: "" }, why))).toEqual(["next_backlog_growing", "next_backlog_growing", "showsWaiting"]);
  expect([undefined, "rate_limited"].map((why) => adviceOf({ ...growing, detail: "raise their --rate" }, why))).toEqual(["raiseRate", "showsWaiting"]);
  const details = ["it refuses publishes", "FINs and REQs wait until you free 2 MiB or enlarge the volume"];
  expect(details.map((detail) => adviceOf({ code: "disk_pressure", detail }))).toEqual(["next_disk_pressure", "showsSpace"]);
  expect(adviceOf({ code: "broker_fences_stale", detail: "" })).toBeNull();
});

test("HTTP workers that have stopped or may hang get no advice to add more", () => {
  const details = ["its HTTP workers hold no job", "the HTTP workers of 2 jobs have stopped renewing the leases"];
  expect(details.map((detail) => adviceOf({ ...growing, detail }))).toEqual(["checkWorkers", "checkHandlers"]);
  expect(adviceOf({ ...growing, detail: "" }, "workers_idle")).toBe("next_backlog_stalled");
  const hung = { code: "consumers_hung" };
  for (const why of ["leases_expire", "worker_hung"]) expect(beside(why, [hung]).advised).toEqual([hung]);
});

test("a backlog behind a limit is named once, and gets no advice to add workers", () => {
  const [limited, hung] = [{ code: "backlog_limited" }, { code: "consumers_hung" }];
  for (const why of ["limited_by_rate", "limited_by_max_running", "limited_by_max_running_per_key", "limited_by_rate_per_key"]) {
    expect(beside(why, [limited, hung])).toEqual({ advised: [limited], others: [hung] });
    expect(adviceOf({ ...growing, detail: "" }, why)).toBe("showsWaiting");
  }
  expect(beside("clients_busy", [limited])).toEqual({ advised: [], others: [] });
});

test("a job that blocks its key is named beside the limit, because only the anomaly has its ID", () => {
  const blocked = { code: "key_blocked", detail: "" };
  expect(beside("limited_by_max_running_per_key", [blocked])).toEqual({ advised: [], others: [blocked] });
  expect(adviceOf(blocked)).toBe("next_key_blocked");
});
