// A Channel's last minutes, from the answers that its open page has had. The Console keeps no history for each Channel.
import type { Clients, Outcomes } from "../data/clients";
import { SPAN_MS, type Moment } from "./trend";

export interface Watched extends Clients {
  backlog: (Moment & { waiting: number })[];
  /** Per second, since the answer before. */
  rates: (Moment & Outcomes)[];
}

/** Longer than the slowest refresh: the tab was hidden, or the page paused. */
const PAUSE_MS = 90_000;
const KINDS = ["finished", "requeued", "timed_out", "dead_letters"] as const;

export function watch(now: Clients, before: Watched | null): Watched {
  const at_ms = now.collected_at_ms;
  const backlog = { at_ms, gap: false, partial: !now.complete, waiting: now.waiting };
  // After a clock was set back, the samples would be out of order.
  if (before === null || at_ms <= before.collected_at_ms) return { ...now, backlog: [backlog], rates: [] };
  const gap = at_ms - before.collected_at_ms > PAUSE_MS;
  const add = <S extends Moment>(history: S[], sample: S) => [...history.filter((s) => s.at_ms >= at_ms - SPAN_MS), { ...sample, gap: gap || sample.gap }];
  return { ...now, backlog: add(before.backlog, backlog), rates: add(before.rates, ratesOf(now, before)) };
}

/** Each Broker counts since its own start, so only its own two counts compare. One that does not respond has none. */
function ratesOf(now: Clients, before: Clients): Moment & Outcomes {
  const seconds = (now.collected_at_ms - before.collected_at_ms) / 1000;
  const pairs = now.owners.flatMap(({ broker, outcomes }) => {
    const earlier = before.owners.find((owner) => owner.broker === broker)?.outcomes;
    return outcomes === undefined || earlier === undefined || KINDS.some((kind) => outcomes[kind] < earlier[kind]) ? [] : [{ outcomes, earlier }];
  });
  const rate = (kind: keyof Outcomes) => pairs.reduce((sum, { outcomes, earlier }) => sum + outcomes[kind] - earlier[kind], 0) / seconds;
  const moment = { at_ms: now.collected_at_ms, gap: pairs.length === 0, partial: pairs.length < now.owners.length };
  return { ...moment, finished: rate("finished"), requeued: rate("requeued"), timed_out: rate("timed_out"), dead_letters: rate("dead_letters") };
}
