import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import { lettersCommand, lettersLeft, lettersOf } from "./letters";

const letters = topic("orders.billing.DLQ", [], { stored_messages: 616, unrouted: 16 });

test("dead letters belong to one Channel", () => {
  const topics = [topic("orders", []), letters];
  expect(lettersOf(channel("billing", { dead_letter_topic: letters.name }), topics)).toBe(letters);
  expect(lettersOf(channel("audit", { dead_letter_topic: "orders.audit.DLQ" }), topics)).toBeUndefined();
});

test("letters that were redriven are not counted", () => {
  expect(lettersLeft(letters)).toBe(16);
  expect(lettersCommand("redrive", "orders", "billing", letters, "-n sales")).toBe("rustqueuectl dead-letters redrive orders billing -n sales");
});

test("letters that a durable Channel holds are taken from there", () => {
  const held = topic(letters.name, [channel("old", { depth: 2 }), channel("resend", { depth: 7 }), channel("tail#ephemeral", { depth: 9, ephemeral: true })]);
  expect(lettersLeft(held)).toBe(7);
  expect(lettersCommand("list", "orders", "billing", held, "-n sales")).toContain(" --via resend ");
});
