import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import { channelActions, departures, present, topicActions } from "./menu";

test("a Topic or Channel offers what its phase allows", () => {
  expect(topicActions(topic("t", []))).toEqual(["configure", "pause", "empty", "delete"]);
  expect(topicActions(topic("t", [], { paused: true }))).toContain("unpause");
  expect(topicActions(topic("t", [], { managed_phase: "FAILED" }))).toEqual(["retry"]);
  expect(topicActions(topic("t", [], { managed_phase: "TOMBSTONED" }))).toEqual(["create"]);
  for (const managed_phase of ["", "PREPARING", "APPLYING"] as const) expect(topicActions(topic("t", [], { managed_phase }))).toEqual([]);
});

test("a Channel has no policy, and waits for its Topic", () => {
  const active = topic("t", []);
  expect(channelActions(active, channel("c"))).toEqual(["pause", "empty", "delete"]);
  expect(channelActions(active, channel("c#ephemeral", { ephemeral: true }))).toEqual([]);
  expect(channelActions(topic("t", [], { managed_phase: "APPLYING" }), channel("c"))).toEqual([]);
});

test("what was deleted is shown until its name is free, and then no more", () => {
  const deleted = { managed_phase: "TOMBSTONED", tombstone_until_ms: 100 } as const;
  const topics = [topic("a", [channel("kept"), channel("gone", deleted)]), topic("b", [], deleted)];
  expect(present(topics, 99)).toEqual(topics);
  const later = present(topics, 100);
  expect(later.map((t) => [t.name, ...t.channels.map((c) => c.name)])).toEqual([["a", "kept"]]);
});

test("what is present changes when the time of a deleted Topic or Channel is over", () => {
  const deleted = (tombstone_until_ms: number) => ({ managed_phase: "TOMBSTONED" as const, tombstone_until_ms });
  expect(departures([topic("a", [], deleted(9)), topic("b", [channel("c"), channel("d", deleted(5))])])).toEqual([9, 5]);
});
