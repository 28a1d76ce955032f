import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import { topicsCsv } from "./csv";
import { chips, connections, matching, toggled, unread, worst } from "./find";

const orders = topic("Orders", [channel("billing", { waiting: 2 }), channel("audit", { waiting: 9, client_count: 0 })], { waiting: 11 });

test("every word must be found, in the Topic or a Channel, whatever its case", () => {
  expect(matching("ord BILL", [], [])(orders)).toBe(true);
  expect(matching("orders mail", [], [])(orders)).toBe(false);
  expect(matching("[", [], [])(orders)).toBe(false);
});

test("every chip must hold", () => {
  expect(matching("", ["backlog", "unread"], [])(orders)).toBe(true);
  expect(matching("", ["backlog", "paused"], [])(orders)).toBe(false);
  expect(matching("", ["starred"], ["Orders"])(orders)).toBe(true);
  expect(matching("", ["unread"], [])(topic("quiet", []))).toBe(true);
  expect([orders, topic("t", [channel("c", { managed_phase: "FAILED" })])].map((t) => matching("", ["failed"], [])(t))).toEqual([false, true]);
});

test("a Channel without a client has no consumer, unless its Brokers do not respond", () => {
  expect([channel("c", { client_count: 0 }), channel("c", { client_count: 1, waiting: 9 })].map(unread)).toEqual([true, false]);
  expect(unread(channel("c", { client_count: null }))).toBe(false);
  const missing = { owners: ["b2"], last_seen_at_ms: 0, counted_at_ms: 0, stored_messages: 0, waiting: 0, in_flight: 0, deferred: 0 };
  expect(unread(channel("c", { client_count: 0, missing }))).toBe(false);
  expect([connections(orders), connections(topic("t", [])), connections(topic("t", [channel("c"), channel("d", { client_count: null })]))]).toEqual([1, 0, null]);
  expect(connections(topic("t", [channel("c", { client_count: 13, http_clients: 11 })]))).toBe(2);
});

test("chips come from the address and go back there", () => {
  expect(chips("starred,nonsense,backlog")).toEqual(["backlog", "starred"]);
  expect(toggled(["backlog"], "paused")).toBe("backlog,paused");
  expect(toggled(["backlog"], "backlog")).toBe("");
});

test("the largest backlog is named, and none where nothing is unfinished", () => {
  expect(worst(orders)?.name).toBe("audit");
  expect(worst(topic("quiet", [channel("c")]))).toBeNull();
});

test("a backlog on a silent Broker is still found, but counts only as last known", () => {
  const missing = { owners: ["b"], last_seen_at_ms: 0, counted_at_ms: 0, stored_messages: 7, waiting: 7, in_flight: 0, deferred: 0 };
  const stranded = topic("t", [channel("c", { missing })], { missing });
  expect([matching("", ["backlog"], [])(stranded), worst(stranded)]).toEqual([true, null]);
  expect(topicsCsv([stranded]).split("\r\n")[1]).toBe("t,c,,,,,,,1,false,5,false,false,7,1970-01-01T00:00:00.000Z");
});

test("a spreadsheet gets a line a Channel, the unknown empty, and names that are no formulas", () => {
  const text = topicsCsv([topic("-cmd", [channel('a"b', { oldest_unfinished_at_ms: 0, client_count: null })]), topic("alone", [], { waiting: 2 ** 40, holds_dead_letters: true })]);
  const [, first, second, end] = text.split("\r\n");
  expect(first).toBe(`'-cmd,"a""b",0,0,0,0,1970-01-01T00:00:00.000Z,,,false,5,false,true,,`);
  expect(second).toBe("alone,,1099511627776,0,0,1099511627776,,,,false,5,true,true,,");
  expect(end).toBe("");
});
