import { Button } from "@carbon/react";
import { useEffect, useId, useState } from "react";
import type { BlockingJob } from "../../../data/failedJobs";
import type { Target } from "../../../lib/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { useHeld } from "../../../lib/useHeld";
import { useDesk } from "../../../manage/desk";
import { useFigure } from "../../../parts/Count";
import { Reported } from "../../../parts/Words";
import { useSay } from "../../../text/text";
import { Confirm, type Order } from "../failed/Confirm";
import { ErrorsOff } from "../failed/Notes";
import { Result } from "../failed/Result";
import { useChange } from "../failed/useChange";
import { Rows } from "./Rows";
import { useBlocked } from "./useBlocked";

interface Props extends Target {
  /** The ID of the only job to list. */
  only?: string;
  /** A job was retried or skipped. */
  onChanged: () => void;
}

const NONE: BlockingJob[] = [];
const idOf = (job: BlockingJob) => `${job.broker} ${job.id}`;

/** The jobs that hold up their keys, with a way to retry or skip each. It stays out of sight while there are none. */
export function BlockedKeys({ topic, channel, only, onChanged }: Props) {
  const target = { topic, channel };
  const say = useSay();
  const { count } = useFormat();
  const { letters: access, open } = useDesk();
  const heading = useId();
  const { page, error, refresh, named } = useBlocked(target);
  const { change, ended, follow } = useChange(target, "blocked");
  const [order, setOrder] = useState<Order | null>(null);
  const figure = useFigure(page?.complete === true);
  // No row slides under the pointer, except after a change of one's own.
  const { rows, at } = useHeld(page?.jobs ?? NONE, idOf, String(ended), order !== null);
  useEffect(() => {
    if (ended === 0) return;
    refresh();
    onChanged();
  }, [ended, refresh, onChanged]);
  const jobs = rows.filter((job) => (only ?? job.id) === job.id && page?.jobs.includes(job) === true);
  if (page === null || (jobs.length === 0 && change === null && order === null)) return null;
  return (
    <section className="panel failed blocked" aria-labelledby={heading}>
      <h2 id={heading}>
        {only === undefined ? <>{say("blockedTitle")} <span className="panel__count">{figure(page.total, count)}</span></> : say("blockedOf", { name: `${topic}/${channel}` })}
      </h2>
      {change !== null && <Result change={change} />}
      {error !== null && <p className="warning">{say("noAnswer")} <small><Reported text={error} /></small></p>}
      {page.missing_brokers.map(({ broker, detail }) => (
        <p key={broker} className="warning">
          {say("blockedMissing", { broker })} <small><Reported text={detail} /></small>
        </p>
      ))}
      {jobs.length === 0 && page.complete && only === undefined && <p className="empty">{say("blockedNone")}</p>}
      {jobs.length > 0 && (
        <>
          <p className="empty">
            {say("blockedAbout")} {only === undefined && page.total > page.jobs.length && say("blockedCut", { count: count(page.jobs.length) })}
          </p>
          {!page.has_errors && <ErrorsOff />}
          {page.has_errors && access === "locked" && (
            <p>
              <Button size="sm" kind="tertiary" onClick={() => open({ kind: "unlock" })}>
                {say("blockedUnlock")}
              </Button>
            </p>
          )}
          <div {...at}>
            <Rows jobs={jobs} named={page.has_errors ? named : null} labelledBy={heading} isBusy={change?.running === true} onOrder={access === "reader" ? null : setOrder} />
          </div>
        </>
      )}
      {order !== null && (
        <Confirm
          target={target}
          order={order}
          onClose={() => setOrder(null)}
          onStarted={(started) => {
            follow(started);
            setOrder(null);
          }}
        />
      )}
    </section>
  );
}
