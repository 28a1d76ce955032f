import { expect, test } from "vitest";
import type { Clients } from "../data/clients";
import { watch, type Watched } from "./channelHistory";

/** One count of finishes for each owner; null: it reports none. */
function answer(seconds: number, ...finished: (number | null)[]): Clients {
  const counts = { waiting: 7, in_flight: 0, deferred: 0, client_count: 1, connections: 1, why: "flowing" };
  const owners = finished.map((count, nth) => ({
    ...counts,
    broker: `b${nth}`,
    paused: false,
    http_workers: 0,
    error: null,
    ...(count === null ? {} : { outcomes: { finished: count, requeued: 2 * count, timed_out: 0, dead_letters: 1 } }),
  }));
  return { ...counts, collected_at_ms: seconds * 1000, complete: true, errors: [], why_on_responding: "flowing", paused_owners: 0, job_ms: null, longest_job_ms: null, owners, clients: [], http: { count: 0, exact: true, finish_count: 0, requeue_count: 0, last_finish_at_ms: null, workers: [] } };
}

const after = (...answers: Clients[]) => answers.reduce<Watched | null>((before, now) => watch(now, before), null);

test("the backlog is partial while a Broker is silent", () => {
  expect(watch({ ...answer(0, 1), complete: false }, null).backlog).toEqual([{ at_ms: 0, gap: false, partial: true, waiting: 7 }]);
});

test("rates are sums over the owners", () => {
  expect(after(answer(0, 100, 5), answer(2, 110, 9))?.rates).toEqual([{ at_ms: 2000, gap: false, partial: false, finished: 7, requeued: 14, timed_out: 0, dead_letters: 0 }]);
});

test("an owner that restarts, returns or counts nothing makes a rate a lower bound, and never a leap", () => {
  const rates = after(answer(0, 0, 500), answer(2, 2, 1), answer(4, 4, null), answer(6, 6, 900), answer(8, null, null))?.rates;
  expect(rates?.map((s) => (s.gap ? "gap" : [s.finished, s.partial]))).toEqual([[1, true], [1, true], [1, true], "gap"]);
});

test("a pause is a gap, and old samples go", () => {
  expect(after(answer(0, 0), answer(2, 0), answer(901, 0), answer(902, 0))?.backlog.map((s) => [s.at_ms, s.gap])).toEqual([
    [2000, false],
    [901_000, true],
    [902_000, false],
  ]);
  expect(after(answer(10, 0), answer(12, 0), answer(5, 0))?.backlog).toHaveLength(1);
});
