import { Button } from "@carbon/react";
import { useEffect, useId, useRef, useState } from "react";
import { useCluster } from "../../../data/cluster";
import type { FailedPage } from "../../../data/failedJobs";
import { format, jobId } from "../../../lib/address";
import { isFiltered, isSearch, readsErrors, UNFILTERED, type Target, type View } from "../../../lib/failedJobs";
import { replace, useAddress } from "../../../lib/useAddress";
import { useFormat } from "../../../lib/useFormat";
import { useDesk } from "../../../manage/desk";
import { Problem } from "../../../manage/Problem";
import { isLocked } from "../../../manage/session";
import { Strip } from "../../../manage/Strip";
import { useFigure, usePhrase } from "../../../parts/Count";
import { useSay } from "../../../text/text";
import { Buttons, pickedOrder } from "./Buttons";
import { Confirm, type Order } from "./Confirm";
import { Filter } from "./Filter";
import { Groups } from "./Groups";
import { Notes } from "./Notes";
import { Result } from "./Result";
import { Rows } from "./Rows";
import { useChange } from "./useChange";
import { useForgotten } from "./useForgotten";
import { usePage, type Scope } from "./usePage";
import { pickOf, usePicks } from "./usePicks";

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
  const { letters: access } = useDesk();
  const { refresh: refreshCluster } = useCluster();
  const heading = useId();
  const id = jobId(useAddress().query.id ?? "") ?? "";
  const [view, setView] = useState({ ...UNFILTERED, id });
  const [order, setOrder] = useState<Order | null>(null);
  const [reloads, setReloads] = useState(0);
  const { change, ended, follow } = useChange(target, "failed");
  const isUnlocked = access === "open";
  const version = [isUnlocked, reloads, ended].join();
  const { page, scope, totals, problem, loadedView, isCurrent } = usePage(target, view, version, failures);
  const { picked, choose, clear } = usePicks(page, loadedView);
  const figure = useFigure(totals?.missing_brokers.length === 0);
  const phrase = usePhrase(totals?.missing_brokers.length === 0);
  if (id !== view.id) {
    setView({ ...UNFILTERED, id });
    clear();
  } else if (!isUnlocked && readsErrors(view)) {
    setView({ ...UNFILTERED, period: view.period });
  }
  // Only its first page counts a search anew.
  const [counted, setCounted] = useState(version);
  if (version !== counted) {
    setCounted(version);
    if (isSearch(view) && view.cursors.length > 0) setView({ ...view, cursors: [] });
  }
  // The jobs of a later page can all be gone.
  if (isCurrent && page?.jobs.length === 0 && view.cursors.length > 0) setView({ ...view, cursors: view.cursors.slice(0, -1) });

  useForgotten(page?.with_errors === false || isLocked(problem));
  useEffect(() => {
    if (ended === 0) return;
    refreshCluster();
    onChanged();
  }, [ended, refreshCluster, onChanged]);
  useEffect(() => onPage(totals), [totals, onPage]);
  const section = useLinkTarget(isCurrent && page !== null && page.jobs.length > 0 ? id : "");

  const filter = (next: View) => {
    setView(next);
    replace({ id: next.id });
  };
  const mayAct = access !== "reader";
  const hasRows = page !== null && page.jobs.length > 0;
  return (
    <section ref={section} tabIndex={-1} className="panel failed" aria-labelledby={heading}>
      <h2 id={heading}>
        {say("failedTitle")} <span className="panel__count">{totals !== null && (isFiltered(view) ? phrase("failedInAll", totals.total) : figure(totals.total, count))}</span>
      </h2>
      <Strip forLetters />
      {change !== null && <Result change={change} />}
      {problem !== null && <Problem of={problem} />}
      {page !== null && <Notes page={page} />}
      <Filter view={view} errors={totals?.has_errors === false ? "off" : isUnlocked ? "shown" : "locked"} onChange={filter} onReload={() => setReloads(reloads + 1)} />
      {view.isGrouped && scope !== null && <Groups of={scope.page} chosen={view.group} onChoose={(group) => setView({ ...view, group, cursors: [] })} />}
      <p className="empty" role="status">
        {!isCurrent && say("search_asking")}
        {isCurrent && hasRows && scope !== null && totals !== null && <Matches of={scope.page} totals={totals} />}
        {isCurrent && page?.jobs.length === 0 && (
          <>
            {say(isFiltered(view) ? "failedNoMatch" : page.missing_brokers.length > 0 ? "failedNoneKnown" : "failedNone")} {id !== "" && <a href={format("find", { id })}>{say("failedSearchAll")}</a>}
          </>
        )}
      </p>
      {mayAct && (hasRows || picked.length > 0) && (
        <Buttons chosen={picked} all={hasRows && scope !== null ? allOf(scope, view) : null} isFiltered={isFiltered(view)} isBusy={change?.running === true || !isCurrent} onOrder={setOrder} onClear={clear} />
      )}
      {hasRows && (
        <>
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
            clear();
          }}
        />
      )}
    </section>
  );
}

/** The Console goes no further than `shown`, so a job that fails later is spared, however long the page has stood still. */
function allOf({ filter, page }: Scope, view: View): Omit<Order, "action"> | null {
  if (view.id !== "") return pickedOrder(page.jobs.map(pickOf));
  return page.shown === null ? null : { which: { all: true, shown: page.shown, ...filter }, jobs: null, view };
}

function Matches({ of, totals }: { of: FailedPage; totals: FailedPage }) {
  const say = useSay();
  const phrase = usePhrase(of.missing_brokers.length === 0 && of.counted_all === true);
  if (of.matching === undefined) return null;
  const hasChanged = totals.total !== of.total && totals.missing_brokers.length === of.missing_brokers.length;
  return [phrase("failedMatching", of.matching), of.counted_all === false && say("failedCountCut"), hasChanged && say("failedChangedSince")].filter(Boolean).join(" ");
}

/** A link such as "12 dead letters" leads here. One to a single job goes on to its row once that is `listed`, which on a phone is further down. */
function useLinkTarget(listed: string) {
  const section = useRef<HTMLElement>(null);
  const isWanted = useAddress().query.show === "failed";
  useEffect(() => {
    if (isWanted) section.current?.focus();
  }, [isWanted]);
  useEffect(() => {
    if (isWanted && listed !== "") section.current?.querySelector("tbody tr")?.scrollIntoView({ block: "center" });
  }, [isWanted, listed]);
  return section;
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
