import { expect, test } from "vitest";
import { Refused } from "../data/http";
import { isReady, look, RENEW_SECONDS, was, type Preview } from "./look";
import type { ChangeRequest } from "./changeRequest";

const empty: ChangeRequest = { action: "empty", topic: "orders", channel: "billing", ttl: null };
const answer = (token: string, depth: number, typed: string | null = "billing"): Preview => ({
  action_token: token,
  expires_at_ms: 60_000,
  confirmation_required: typed,
  impact: { owners: ["b"], stored_messages: 0, depth, in_flight: 0, deferred: 0, connections: 1, warnings: [] },
});
const busy = new Refused(409, "E_OPERATION_IN_PROGRESS", "wait");

test("a token is renewed while it is still good", () => {
  expect(RENEW_SECONDS).toBeLessThan(60);
});

test("figures are held against those that the person saw first", () => {
  const first = look(empty, answer("1", 10), null);
  expect(was(first, "depth")).toBeNull();
  const third = look(empty, answer("3", 12), look(empty, answer("2", 11), first));
  expect(was(third, "depth")).toBe(10);
  expect(was(third, "in_flight")).toBeNull();
});

test("a refusal takes the token away, and neither the first figures nor what is to be typed", () => {
  const refused = look(empty, busy, look(empty, answer("1", 10), null));
  expect(refused).toMatchObject({ preview: null, refusal: busy, typed: "billing" });
  expect(was(refused, "depth")).toBeNull();
  expect(was(look(empty, answer("2", 11), refused), "depth")).toBe(10);
});

test("the change is ready with a token that is not spent and the exact name", () => {
  const at = look(empty, answer("1", 10), null);
  expect([isReady(at, "billing", ""), isReady(at, "billin", ""), isReady(at, "Billing", ""), isReady(at, "billing", "1")]).toEqual([true, false, false, false]);
  expect(isReady(null, "billing", "")).toBe(false);
  expect(isReady(look(empty, busy, at), "billing", "")).toBe(false);
  expect(isReady(look({ ...empty, action: "pause" }, answer("1", 10, null), null), "", "")).toBe(true);
});
