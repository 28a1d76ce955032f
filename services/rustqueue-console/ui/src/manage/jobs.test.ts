import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import type { Managed } from "../data/snapshot";
import { begun, followed, hasEnded, isSettling } from "./jobs";
import type { ChangeRequest } from "./changeRequest";

const request: ChangeRequest = { action: "delete", topic: "orders", channel: "billing", ttl: null };
const seen = (change: Partial<Managed>) => [topic("orders", [channel("billing", { management_revision: 4, resource_version: "10", ...change })])];
const accepted = { operation_id: "op-1", resource_revision: 5 };
const start = begun([], request, accepted, seen({}));

test("until a snapshot has the change, nothing that it says counts", () => {
  expect(followed(start, seen({}))).toBe(start);
  expect(followed(start, seen({ resource_version: "11" }))).toBe(start);
  expect(followed(start, [])).toBe(start);
  expect(isSettling(start, request)).toBe(true);
  expect(isSettling(start, { topic: "orders", channel: null })).toBe(false);
});

test("a change is followed to its end, and not beyond it", () => {
  const running = followed(start, seen({ resource_version: "12", management_revision: 5, managed_phase: "APPLYING", management_error: "b is silent" }));
  expect(running[0]).toMatchObject({ stage: "running", error: "b is silent" });
  expect(isSettling(running, request)).toBe(false);
  const done = followed(running, seen({ resource_version: "13", management_revision: 5, managed_phase: "TOMBSTONED" }));
  expect(done[0]).toMatchObject({ stage: "done", error: null });
  expect(done.every(hasEnded)).toBe(true);
  expect(followed(done, seen({ resource_version: "14", management_revision: 6, managed_phase: "PREPARING" }))).toBe(done);
});

test("a retry keeps its revision, and is told apart by its object's version", () => {
  const failed = seen({ managed_phase: "FAILED", management_revision: 5 });
  const retried = begun([], { ...request, action: "retry" }, accepted, failed);
  expect(followed(retried, failed)).toBe(retried);
  expect(followed(retried, seen({ managed_phase: "FAILED", management_revision: 5, resource_version: "11", management_error: "no" }))[0]).toMatchObject({ stage: "failed", error: "no" });
});

test("a new Topic is followed from its first appearance, and old changes are forgotten", () => {
  const fresh = begun(start, { ...request, action: "create", topic: "new", channel: null }, { ...accepted, resource_revision: 1 }, seen({}));
  expect(followed(fresh, [topic("new", [])])[0]).toMatchObject({ stage: "done" });
  let many = start;
  for (let n = 0; n < 9; ++n) many = begun(many, request, { ...accepted, operation_id: `op-${n}` }, []);
  expect(many.map((job) => job.id)).toEqual(["op-8", "op-7", "op-6", "op-5", "op-4"]);
});
