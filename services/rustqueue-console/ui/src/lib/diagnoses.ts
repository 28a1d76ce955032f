// A Channel's page has two sources: what its Brokers say at this moment, and the anomalies of the last count. It says each thing once.
import type { Anomaly } from "../data/snapshot";
import { known, type Key } from "../text/text";

/** For each anomaly that the live reason can stand for, the reasons that say the same. */
const SAME: Record<string, readonly string[]> = {
  no_consumer: ["no_clients"],
  paused: ["topic_paused", "channel_paused", "partly_paused"],
  consumers_die: ["dying", "workers_crash"],
  consumers_hung: ["timing_out", "unanswered", "leases_expire", "worker_hung", "worker_silent"],
  consumers_requeue: ["requeuing"],
  channel_blocked: ["ack_window"],
  backlog_limited: ["limited_by_rate", "limited_by_max_running", "limited_by_max_running_per_key", "limited_by_rate_per_key"],
};

/** `advised` are those that the live reason has named, so only their advice is left. Those that it contradicts are over. */
export function beside<A extends Pick<Anomaly, "code">>(why: string | null, anomalies: readonly A[]): { advised: A[]; others: A[] } {
  if (why === null || why === "unknown") return { advised: [], others: [...anomalies] };
  const same = ({ code }: A) => code === why || SAME[code]?.includes(why) === true || (code === "messages_time_out" && ["timing_out", "leases_expire"].includes(why));
  // Handlers that hang also use up a limit.
  const stands = ({ code }: A) => !(code in SAME) || (code === "consumers_hung" && why.startsWith("limited_by_"));
  return { advised: anomalies.filter(same), others: anomalies.filter((anomaly) => !same(anomaly) && stands(anomaly)) };
}

/** The text above an anomaly's command. It only says what the command shows if the detail or the live reason has given the advice. */
export function adviceOf({ code, detail, last_resort }: Pick<Anomaly, "code" | "detail" | "last_resort">, why?: string): Key | null {
  if (code === "backlog_growing" && (why === "key_blocked" || why?.startsWith("limited_by_") === true)) return "showsWaiting";
  if (code === "backlog_growing" && (why === "workers_idle" || why === "worker_slow" || why === "worker_hung" || why === "workers_crash" || why === "worker_silent")) return "next_backlog_stalled";
  if (code === "backlog_growing" && detail.includes("hold no job")) return "checkWorkers";
  if (code === "backlog_growing" && /stopped renewing|calls it slow/.test(detail)) return "checkHandlers";
  if (code === "backlog_growing" && detail.includes("needs more workers")) return "showsWaiting";
  if (code === "backlog_growing" && (why === "clients_busy" || why === "rate_limited")) return "showsWaiting";
  if (code === "backlog_growing" && detail.includes("--rate")) return "raiseRate";
  if (code === "no_consumer" && detail.includes("also serve this Topic")) return "next_consumers_die";
  if (code === "no_consumer" && last_resort === null && why === undefined) return "showsMessages";
  if (code.startsWith("disk_") && detail.includes("enlarge the volume")) return "showsSpace";
  const next = `next_${code}`;
  return known(next) ? next : null;
}
