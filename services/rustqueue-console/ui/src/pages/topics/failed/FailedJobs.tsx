import { Button } from "@carbon/react";
import { useEffect, useId, useRef, useState } from "react";
import { useCluster } from "../../../data/cluster";
import type { FailedAction, FailedPage } from "../../../data/failedJobs";
import { later } from "../../../data/http";
import { isFiltered, pageAddress, UNFILTERED, type Target, type View } from "../../../lib/failedJobs";
import { useAddress } from "../../../lib/useAddress";
import { useFormat } from "../../../lib/useFormat";
import { useDesk } from "../../../manage/desk";
import { Problem } from "../../../manage/Problem";
import { Strip } from "../../../manage/Strip";
import { useSay } from "../../../text/text";
import { Confirm, type Order } from "./Confirm";
import { Filter } from "./Filter";
import { Notes } from "./Notes";
import { Result } from "./Result";
import { Rows } from "./Rows";
import { useChange } from "./useChange";
import { usePage } from "./usePage";

const MISSING_BROKER_MS = 5000;

interface Props extends Target {
  /** How many jobs its Brokers have seen fail. When that changes, the list is loaded again. */
  failures: number;
}

/** Lists a Channel's failed jobs, and lets people retry or discard them. */
export function FailedJobs({ topic, channel, failures }: Props) {
  const target = { topic, channel };
  const say = useSay();
  const { count } = useFormat();
  const { letters: access, session } = useDesk();
  const { refresh: refreshCluster } = useCluster();
  const heading = useId();
  const [view, setView] = useState(UNFILTERED);
  const [picked, setPicked] = useState<readonly string[]>([]);
  const [order, setOrder] = useState<Order | null>(null);
  const [reloads, setReloads] = useState(0);
  const [seenFailures, setSeenFailures] = useState(failures);
  const { change, ended, follow } = useChange(target);
  const isUnlocked = access === "open";
  const isChoosing = picked.length > 0 || order !== null;
  if (failures !== seenFailures && !isChoosing) setSeenFailures(failures);
  const { page, problem, isCurrent } = usePage(pageAddress(target, view), [isUnlocked, reloads, ended, seenFailures].join());
  // The jobs of a later page can all be gone.
  if (isCurrent && page?.jobs.length === 0 && view.cursors.length > 0) setView({ ...view, cursors: view.cursors.slice(0, -1) });

  // A Console that has restarted has forgotten the session.
  const isForgotten = isUnlocked && page?.with_errors === false;
  useEffect(() => {
    const mine = new AbortController();
    if (isForgotten) session.load(mine.signal).catch(() => undefined);
    return () => mine.abort();
  }, [isForgotten, session]);
  useEffect(() => {
    if (ended > 0) refreshCluster();
  }, [ended, refreshCluster]);
  // A Broker that comes back brings its jobs along. Rows must not move while somebody is choosing them, though.
  useEffect(() => {
    if (page === null || page.missing_brokers.length === 0 || isChoosing) return;
    return later(() => setReloads((before) => before + 1), MISSING_BROKER_MS);
  }, [page, isChoosing]);
  const section = useLinkTarget();

  const show = (next: View) => {
    setView(next);
    setPicked([]);
  };
  const chosen = (page?.jobs ?? []).map((job) => job.id).filter((id) => picked.includes(id));
  const mayAct = access !== "reader";
  const total = page === null ? "" : page.missing_brokers.length > 0 ? say("atLeast", { value: count(page.total) }) : count(page.total);
  return (
    <section ref={section} tabIndex={-1} className="panel failed" aria-labelledby={heading}>
      <h2 id={heading}>
        {say("failedTitle")} <span className="panel__count">{total}</span>
      </h2>
      <Strip forLetters />
      {change !== null && <Result change={change} />}
      {problem !== null && <Problem of={problem} silence="failedNoResponse" />}
      {page !== null && <Notes page={page} />}
      <Filter view={view} onChange={show} onReload={() => setReloads(reloads + 1)} />
      {page === null && problem === null && <p className="empty">{say("search_asking")}</p>}
      {page?.jobs.length === 0 && <p className="empty">{say(isFiltered(view) ? "failedNoMatch" : page.missing_brokers.length > 0 ? "failedNoneKnown" : "failedNone")}</p>}
      {page !== null && page.jobs.length > 0 && (
        <>
          {mayAct && <Buttons chosen={chosen} isFiltered={isFiltered(view)} isBusy={change?.running === true} onOrder={setOrder} />}
          <Rows page={page} labelledBy={heading} isUnlocked={isUnlocked} chosen={mayAct ? chosen : null} onChoose={setPicked} />
          <Pager page={page} view={view} isCurrent={isCurrent} onChange={show} />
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
            setPicked([]);
          }}
        />
      )}
    </section>
  );
}

/** A link such as "12 dead letters" leads here. */
function useLinkTarget() {
  const section = useRef<HTMLElement>(null);
  const isWanted = useAddress().query.show === "failed";
  useEffect(() => {
    if (isWanted) section.current?.focus();
  }, [isWanted]);
  return section;
}

function Buttons({ chosen, isFiltered, isBusy, onOrder }: { chosen: readonly string[]; isFiltered: boolean; isBusy: boolean; onOrder: (order: Order) => void }) {
  const say = useSay();
  const button = (action: FailedAction, ids: readonly string[] | null) => (
    <Button size="sm" kind={action === "discard" ? "danger--tertiary" : ids === null ? "tertiary" : "primary"} dangerDescription="" disabled={isBusy || (ids === null ? isFiltered : ids.length === 0)} onClick={() => onOrder({ action, ids })}>
      {say(ids === null ? `failedAll_${action}` : `failedChosen_${action}`)}
    </Button>
  );
  return (
    <div className="failed__buttons">
      <div>
        {button("retry", chosen)}
        {button("discard", chosen)}
      </div>
      <div>
        {isFiltered && <small>{say("failedAllNeedsNoFilter")}</small>}
        {button("retry", null)}
        {button("discard", null)}
      </div>
    </div>
  );
}

function Pager({ page, view, isCurrent, onChange }: { page: FailedPage; view: View; isCurrent: boolean; onChange: (view: View) => void }) {
  const say = useSay();
  const { count } = useFormat();
  const { next } = page;
  if (next === null && view.cursors.length === 0) return null;
  // Until the new page is here, `next` is that of the old one.
  const go = (cursors: readonly string[]) => isCurrent && onChange({ ...view, cursors });
  return (
    <div className="failed__pager">
      <Button size="sm" kind="ghost" disabled={view.cursors.length === 0} onClick={() => go(view.cursors.slice(0, -1))}>
        {say("previousPage")}
      </Button>
      <span role="status">{say("failedPage", { number: count(view.cursors.length + 1) })}</span>
      <Button size="sm" kind="ghost" disabled={next === null} onClick={() => next !== null && go([...view.cursors, next])}>
        {say("nextPage")}
      </Button>
    </div>
  );
}
