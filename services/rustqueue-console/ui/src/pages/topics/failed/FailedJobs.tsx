import { Button } from "@carbon/react";
import { useEffect, useId, useRef, useState } from "react";
import { useCluster } from "../../../data/cluster";
import type { FailedAction, FailedJob, FailedPage } from "../../../data/failedJobs";
import { format, jobId } from "../../../lib/address";
import { isFiltered, UNFILTERED, type Pick, type Target, type View } from "../../../lib/failedJobs";
import { replace, useAddress } from "../../../lib/useAddress";
import { useFormat } from "../../../lib/useFormat";
import { useDesk } from "../../../manage/desk";
import { Problem } from "../../../manage/Problem";
import { Strip } from "../../../manage/Strip";
import { useFigure } from "../../../parts/Count";
import { useSay } from "../../../text/text";
import { Confirm, type Order } from "./Confirm";
import { Filter } from "./Filter";
import { Notes } from "./Notes";
import { Result } from "./Result";
import { Rows } from "./Rows";
import { useChange } from "./useChange";
import { usePage } from "./usePage";

/** The Console takes no more in one change. */
const PICKS_MAX = 256;

interface Props extends Target {
  /** How many jobs its Brokers have seen fail. When that changes, the list is loaded again. */
  failures: number;
  onPage: (page: FailedPage | null) => void;
  /** A retry or a discard has ended. */
  onChanged: () => void;
}

/** Lists a Channel's failed jobs, and lets people retry or discard them. */
export function FailedJobs({ topic, channel, failures, onPage, onChanged }: Props) {
  const target = { topic, channel };
  const say = useSay();
  const { count } = useFormat();
  const { letters: access, session } = useDesk();
  const { refresh: refreshCluster } = useCluster();
  const heading = useId();
  const id = jobId(useAddress().query.id ?? "") ?? "";
  const [view, setView] = useState({ ...UNFILTERED, id });
  const [picked, setPicked] = useState<readonly Pick[]>([]);
  const [order, setOrder] = useState<Order | null>(null);
  const [reloads, setReloads] = useState(0);
  const [seenFailures, setSeenFailures] = useState(failures);
  const { change, ended, follow } = useChange(target);
  const isUnlocked = access === "open";
  const { page, problem, loadedView, isCurrent, isLoading } = usePage(target, view, [isUnlocked, reloads, ended, seenFailures].join());
  const figure = useFigure(page?.missing_brokers.length === 0);
  // Starting again at each failure would never let a slow list arrive.
  if (failures !== seenFailures && !isLoading) setSeenFailures(failures);
  if (id !== view.id) {
    setView({ ...UNFILTERED, id });
    setPicked([]);
  }
  // The jobs of a later page can all be gone.
  if (isCurrent && page?.jobs.length === 0 && view.cursors.length > 0) setView({ ...view, cursors: view.cursors.slice(0, -1) });
  // A job that has left its page is no longer selected. Those of the other pages stay.
  const isGone = (pick: Pick) => pick.view === loadedView && page?.jobs.every((job) => job.id !== pick.id) === true;
  if (picked.some(isGone)) setPicked(picked.filter((pick) => !isGone(pick)));

  // A Console that has restarted has forgotten the session.
  const isForgotten = isUnlocked && page?.with_errors === false;
  useEffect(() => {
    const mine = new AbortController();
    if (isForgotten) session.load(mine.signal).catch(() => undefined);
    return () => mine.abort();
  }, [isForgotten, session]);
  useEffect(() => {
    if (ended === 0) return;
    refreshCluster();
    onChanged();
  }, [ended, refreshCluster, onChanged]);
  useEffect(() => onPage(page), [page, onPage]);
  const section = useLinkTarget();

  const filter = (next: View) => {
    setView(next);
    setPicked([]);
    replace({ id: next.id });
  };
  const choose = (jobs: readonly FailedJob[], isChosen: boolean) => {
    const others = picked.filter((pick) => jobs.every((job) => job.id !== pick.id));
    const more = jobs.map((job) => ({ id: job.id, shown: job.original_id ?? job.id, view: loadedView }));
    setPicked(isChosen ? [...others, ...more].slice(0, PICKS_MAX) : others);
  };
  const mayAct = access !== "reader";
  return (
    <section ref={section} tabIndex={-1} className="panel failed" aria-labelledby={heading}>
      <h2 id={heading}>
        {say("failedTitle")} <span className="panel__count">{page === null ? "" : isFiltered(view) ? say("failedInAll", { count: figure(page.total, count) }) : figure(page.total, count)}</span>
      </h2>
      <Strip forLetters />
      {change !== null && <Result change={change} />}
      {problem !== null && <Problem of={problem} silence="failedNoResponse" />}
      {page !== null && <Notes page={page} />}
      <Filter view={view} onChange={filter} onReload={() => setReloads(reloads + 1)} />
      {!isCurrent && <p className="empty">{say("search_asking")}</p>}
      {isCurrent && page?.jobs.length === 0 && (
        <p className="empty">
          {say(isFiltered(view) ? "failedNoMatch" : page.missing_brokers.length > 0 ? "failedNoneKnown" : "failedNone")} {id !== "" && <a href={format("find", { id })}>{say("failedSearchAll")}</a>}
        </p>
      )}
      {page !== null && page.jobs.length > 0 && (
        <>
          {mayAct && <Buttons chosen={picked} isFiltered={isFiltered(view)} isBusy={change?.running === true || !isCurrent} onOrder={(action, jobs) => setOrder({ action, jobs, listed: page.total })} />}
          <Rows page={page} labelledBy={heading} isUnlocked={isUnlocked} isCurrent={isCurrent} chosen={mayAct ? picked.map((pick) => pick.id) : null} onChoose={choose} />
          <Pager page={page} view={view} isCurrent={isCurrent} onChange={setView} />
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

function Buttons({ chosen, isFiltered, isBusy, onOrder }: { chosen: readonly Pick[]; isFiltered: boolean; isBusy: boolean; onOrder: (action: FailedAction, jobs: Order["jobs"]) => void }) {
  const say = useSay();
  const button = (action: FailedAction, ids: Order["jobs"]) => (
    <Button size="sm" kind={action === "discard" ? "danger--tertiary" : ids === null ? "tertiary" : "primary"} dangerDescription="" disabled={isBusy || (ids === null ? isFiltered : ids.length === 0)} onClick={() => onOrder(action, ids)}>
      {say(ids === null ? `failedAll_${action}` : `failedChosen_${action}`)}
    </Button>
  );
  return (
    <div className="failed__buttons">
      <div>
        {button("retry", chosen)}
        {button("discard", chosen)}
        {chosen.length > 0 && <small>{say("failedSelected", { count: chosen.length })}</small>}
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
  // A button that is really disabled would lose the focus on the first or the last page.
  return (
    <div className="failed__pager">
      <Button size="sm" kind="ghost" aria-disabled={view.cursors.length === 0} onClick={() => go(view.cursors.slice(0, -1))}>
        {say("previousPage")}
      </Button>
      <span role="status">{say("failedPage", { number: count(view.cursors.length + 1) })}</span>
      <Button size="sm" kind="ghost" aria-disabled={next === null} onClick={() => next !== null && go([...view.cursors, next])}>
        {say("nextPage")}
      </Button>
    </div>
  );
}
