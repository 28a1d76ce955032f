import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import { lettersCommand, lettersKnown, lettersOf } from "./letters";

const letters = topic("orders.billing.DLQ", [], { stored_messages: 616, unrouted: 16 });

test("dead letters belong to one Channel", () => {
  const topics = [topic("orders", []), letters];
  expect(lettersOf(channel("billing", { dead_letter_topic: letters.name }), topics)).toBe(letters);
  expect(lettersOf(channel("audit", { dead_letter_topic: "orders.audit.DLQ" }), topics)).toBeUndefined();
});

test("letters that were redriven are not counted", () => {
  expect(lettersKnown({ ...letters, waiting: 16 })).toBe(16);
  expect(lettersCommand("redrive", "orders", "billing", letters, "-n sales")).toBe("rustqueuectl dead-letters redrive orders billing -n sales");
});

test("a dead-letter Topic counts each letter once, and none of a silent Broker", () => {
  const missing = { owners: ["b"], last_seen_at_ms: 0, counted_at_ms: 0, stored_messages: 9, waiting: 4, in_flight: 0, deferred: 0 };
  expect(lettersKnown(topic(letters.name, [], { waiting: 16, missing }))).toBe(16);
  expect(lettersKnown(topic(letters.name, [channel("a", { waiting: 5, in_flight: 2 }), channel("b", { waiting: 6 })], { waiting: 11 }))).toBe(7);
});

test("letters that a durable Channel holds are taken from there", () => {
  const held = topic(letters.name, [channel("old", { depth: 2 }), channel("resend", { depth: 7 }), channel("tail#ephemeral", { depth: 9, ephemeral: true })]);
  expect(lettersCommand("list", "orders", "billing", held, "-n sales")).toContain(" --via resend ");
});
