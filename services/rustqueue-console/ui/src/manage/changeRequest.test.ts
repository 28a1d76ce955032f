import { expect, test } from "vitest";
import { discarded, figures, filled, hasPolicy, isOpen, requestBody, type Impact, type ChangeRequest } from "./changeRequest";

const request = (change: Partial<ChangeRequest>): ChangeRequest => ({ action: "delete", topic: "orders", channel: null, ttl: null, ...change });
const impact: Impact = { owners: ["b"], stored_messages: 900, depth: 40, in_flight: 3, deferred: 2, connections: 7, warnings: [] };

test("only what has no name yet, or a policy, has to be filled in", () => {
  expect(isOpen(request({ action: "create", topic: "" }))).toBe(true);
  expect(isOpen(request({ action: "create", channel: "" }))).toBe(true);
  expect(isOpen(request({ action: "configure" }))).toBe(true);
  expect(isOpen(request({ action: "create", channel: "billing" }))).toBe(false);
  expect(isOpen(request({ action: "pause" }))).toBe(false);
});

test("a name is 1 to 64 characters that NSQ allows, a lifetime a whole number of seconds", () => {
  const fresh = request({ action: "create", topic: "" });
  for (const name of ["", "a b", "a/b", "ü", "a#ephemeral", "x".repeat(65)]) expect(filled(fresh, name, null), name).toBeNull();
  for (const seconds of ["", "0", "-1", "1.5", "1e3", "x", "9".repeat(11)]) expect(filled(fresh, "a", seconds), seconds).toBeNull();
  expect(filled(fresh, "x".repeat(64), "3600")).toMatchObject({ topic: "x".repeat(64), channel: null, ttl: 3600 });
  expect(filled(request({ action: "create", channel: "" }), "a.b-c_1", null)).toMatchObject({ topic: "orders", channel: "a.b-c_1" });
});

test("a name that there is stays as it is", () => {
  expect(filled(request({ action: "configure", topic: "live#ephemeral" }), "", "60")).toMatchObject({ topic: "live#ephemeral", ttl: 60 });
});

test("a policy goes with a Topic that is created or configured, and with nothing else", () => {
  expect(requestBody(request({ action: "configure", ttl: 60 }))).toEqual({ kind: "topic", action: "configure", topic: "orders", channel: null, delivery_mode: "TTL_DISCARD", message_ttl_seconds: 60 });
  expect(requestBody(request({ action: "create" }))).toMatchObject({ delivery_mode: "RELIABLE" });
  expect(requestBody(request({ action: "pause", ttl: 60 }))).toEqual({ kind: "topic", action: "pause", topic: "orders", channel: null });
  expect(hasPolicy(request({ action: "create", channel: "billing" }))).toBe(false);
});

test("a Channel discards what it has not finished, a Topic all that is stored, and a pause nothing", () => {
  expect(discarded(request({ channel: "billing" }), impact)).toBe(40);
  expect(discarded(request({ action: "empty" }), impact)).toBe(900);
  expect(discarded(request({ action: "pause" }), impact)).toBeNull();
});

test("a Channel shows no stored messages: it has none of its own", () => {
  expect(figures(request({ channel: "billing" }))[0]).toEqual(["depth", "willDiscard"]);
  for (const action of ["empty", "pause", "retry"] as const) expect(figures(request({ action, channel: "billing" })).map(([figure]) => figure)).not.toContain("stored_messages");
});
