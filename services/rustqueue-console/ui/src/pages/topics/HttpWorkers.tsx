import { Tag } from "@carbon/react";
import type { Clients, HttpWorker } from "../../data/clients";
import { visible } from "../../lib/format";
import { useFormat } from "../../lib/useFormat";
import { Table, type Column } from "../../parts/Table";
import { Time } from "../../parts/Time";
import { Address } from "../../parts/Words";
import { useSay } from "../../text/text";

/** One row for each address and User-Agent, over all Brokers. */
export function HttpWorkers({ live }: { live: Clients }) {
  const say = useSay();
  const { count, duration } = useFormat();
  const { http } = live;
  const held = (worker: HttpWorker) => (worker.held_since_ms === null ? null : Math.max(0, live.collected_at_ms - worker.held_since_ms) / 1000);
  const columns: Column<HttpWorker>[] = [
    { key: "address", title: "worker", by: (w) => w.address, cell: (w) => <Name of={w} /> },
    { key: "inFlight", title: "runningJobs", number: true, by: (w) => w.in_flight, cell: (w) => count(w.in_flight) },
    { key: "held", title: "heldFor", tip: "workerHeldTip", number: true, by: held, cell: (w) => (w.held_since_ms === null ? "–" : duration(held(w) ?? 0)) },
  ];
  const title = say("httpWorkers") + (http.count === http.workers.length ? "" : ` ${say("ofConnections", { count: count(http.count) })}`);
  const totals = (
    <p className="empty">
      {say("httpTotals", { finished: count(http.finish_count), requeued: count(http.requeue_count) })}
      {http.last_finish_at_ms !== null && (
        <small>
          {" · "}
          {say("lastFinish")} <Time at={http.last_finish_at_ms} />
        </small>
      )}
    </p>
  );
  return <Table title={title} columns={columns} rows={http.workers} id={(w) => `${w.address} ${w.user_agent}`} sort="-held" empty={say("none")} note={totals} />;
}

function Name({ of }: { of: HttpWorker }) {
  const say = useSay();
  return (
    <>
      <Address of={of.address} /> <small lang="en">{visible(of.user_agent)}</small>
      {of.state === "silent" && <Tag size="sm" type="red">{say("workerSilent")}</Tag>}
    </>
  );
}
