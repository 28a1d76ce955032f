import { Tag } from "@carbon/react";
import type { Clients, HttpWorker } from "../../data/clients";
import { visible } from "../../lib/format";
import { useFormat } from "../../lib/useFormat";
import { Table, type Column } from "../../parts/Table";
import { Time } from "../../parts/Time";
import { Address } from "../../parts/Words";
import { useSay } from "../../text/text";

/** The worst comes last. A slow job is no fault, so it is not red. */
const COLOURS = { idle: "gray", working: "green", slow: "purple", hung: "red", silent: "red", dead: "red", crashing: "red" } as const;
const rank = (worker: HttpWorker) => Object.keys(COLOURS).indexOf(worker.state);

/** One row for each address and User-Agent, over all Brokers. */
export function HttpWorkers({ live }: { live: Clients }) {
  const say = useSay();
  const { count, duration, jobTime } = useFormat();
  const { http } = live;
  const held = (worker: HttpWorker) => (worker.held_since_ms === null ? null : Math.max(0, live.collected_at_ms - worker.held_since_ms) / 1000);
  const columns: Column<HttpWorker>[] = [
    { key: "address", title: "worker", by: (w) => w.address, cell: (w) => <Name of={w} /> },
    { key: "state", title: "state", tip: "workerStateTip", by: rank, cell: (w) => <Tag size="sm" type={COLOURS[w.state]} className="unbroken">{say(`worker_${w.state}`)}</Tag> },
    { key: "inFlight", title: "runningJobs", number: true, by: (w) => w.in_flight, cell: (w) => count(w.in_flight) },
    { key: "held", title: "heldFor", tip: "workerHeldTip", number: true, from: "medium", by: held, cell: (w) => (w.held_since_ms === null ? "–" : duration(held(w) ?? 0)) },
    { key: "heard", title: "workerHeard", number: true, from: "medium", by: (w) => w.heard_at_ms, cell: (w) => <Time at={w.heard_at_ms} /> },
  ];
  const title = say("httpWorkers") + (http.count <= http.workers.length ? "" : ` ${say("ofConnections", { count: count(http.count) })}`);
  const totals = (
    <p className="empty">
      {live.job_ms !== null && `${say("jobTimes", { usual: jobTime(live.job_ms), longest: jobTime(live.longest_job_ms ?? live.job_ms) })} `}
      {say("httpTotals", { finished: count(http.finish_count), requeued: count(http.requeue_count) })}
      {http.last_finish_at_ms !== null && (
        <small>
          {" · "}
          {say("lastFinish")} <Time at={http.last_finish_at_ms} />
        </small>
      )}
    </p>
  );
  return <Table title={title} columns={columns} rows={http.workers} id={(w) => `${w.address} ${w.user_agent}`} sort="-state" empty={say("none")} note={totals} />;
}

function Name({ of }: { of: HttpWorker }) {
  return (
    <>
      <Address of={of.address} /> <small lang="en">{visible(of.user_agent)}</small>
    </>
  );
}
