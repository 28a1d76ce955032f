import { expect, test } from "vitest";
import { channel, topic } from "../data/samples";
import { backlogs, waitingInCluster } from "./backlogs";
import { matching, worst } from "./find";

const letters = topic("orders.billing.DLQ", [], { holds_dead_letters: true, waiting: 37, unrouted: 37 });
const orders = topic("orders", [channel("audit", { waiting: 170 }), channel("billing", { waiting: 162, in_flight: 7, deferred: 30 }), channel("idle")], { waiting: 332 });

test("dead letters are not waiting", () => {
  expect([waitingInCluster({ waiting: 198, waiting_letters: 37 }), waitingInCluster({ waiting: 2, waiting_letters: 41 })]).toEqual([161, 0]);
});

test("backlogs are ordered by their due messages, and dead letters and delayed messages are none", () => {
  const unread = topic("unread", [], { waiting: 1 });
  const reminders = topic("reminders", [channel("send", { deferred: 900 })], { deferred: 900 });
  expect(backlogs([letters, unread, reminders, orders]).map(({ of }) => of.name)).toEqual(["audit", "billing", "unread"]);
  expect(worst(orders)?.name).toBe("audit");
});

test("the filter finds a backlog, which deferred messages and dead letters are not", () => {
  const reminders = topic("reminders", [channel("send", { deferred: 3 })], { deferred: 3 });
  expect([orders, reminders, letters].map(matching("", ["backlog"], []))).toEqual([true, false, false]);
});

test("a Channel is found by its full name", () => {
  expect(["orders/billing", "ORDERS/", "orders/send"].map((words) => matching(words, [], [])(orders))).toEqual([true, true, false]);
});
