import { useEffect, useEffectEvent, useState } from "react";
import { useCluster } from "../../../data/cluster";
import type { FailedPage } from "../../../data/failedJobs";
import { get, later, refusal, type Refused } from "../../../data/http";
import { usePoller } from "../../../data/usePoller";
import { filled, filterOf, isSearch, pageAddress, totalsAddress, type Filter, type Target, type View } from "../../../lib/failedJobs";

const RETRY_MS = 2000;

/** What "all" stands for. In a search it is the first page, which has the count, and otherwise the page that is shown. */
export interface Scope {
  filter: Filter;
  page: FailedPage;
}

interface Loaded {
  view: string;
  page: FailedPage | null;
  scope: Scope | null;
  /** The page, or a poll that has arrived since. */
  totals: FailedPage | null;
  problem: Refused | null;
}

const totalsOf = (page: FailedPage) => [page.total, page.stuck, ...page.missing_brokers.map(({ broker, reason }) => broker + reason)].join();

/** Loads a page of failed jobs, and again whenever `version` changes. Unless it is a search, it also follows `failures` and the totals. */
export function usePage(target: Target, view: View, version: string, failures: number) {
  const { now } = useCluster();
  const [loaded, setLoaded] = useState<Loaded>({ view: "", page: null, scope: null, totals: null, problem: null });
  const [reloads, setReloads] = useState(0);
  const [isLoading, setLoading] = useState(true);
  const { data: polled } = usePoller<FailedPage>(
    () => totalsAddress(target),
    (answer) => answer as FailedPage,
  );
  // Only a poll that disagrees with the page asks for it again, so each poll does that at most once.
  const [judged, setJudged] = useState(polled);
  if (polled !== judged) {
    setJudged(polled);
    if (polled !== null && loaded.page !== null && !isLoading) {
      if (isSearch(view)) setLoaded({ ...loaded, totals: polled });
      else if (totalsOf(polled) !== totalsOf(loaded.page)) setReloads(reloads + 1);
    }
  }
  // Starting again at each failure would never let a slow list arrive.
  const [seenFailures, setSeenFailures] = useState(failures);
  if (failures !== seenFailures && !isLoading) {
    setSeenFailures(failures);
    if (!isSearch(view)) setReloads(reloads + 1);
  }
  const wanted = JSON.stringify(view);
  const load = useEffectEvent(async (signal: AbortSignal) => {
    const after = view.cursors.at(-1);
    const kept = isSearch(view) && after !== undefined ? loaded.scope : null;
    const filter = kept?.filter ?? filterOf(view, now);
    const ask = (from?: string) => get(pageAddress(target, filter, from, isSearch(view) && from === undefined), signal) as Promise<FailedPage>;
    setLoading(true);
    const result = await ask(after)
      .then((first) => (isSearch(view) ? filled(first, ask) : first))
      .then(
        (page) => ({ page, scope: kept ?? { filter, page }, totals: page, problem: null }),
        (reason: unknown) => ({ page: null, scope: kept, totals: null, problem: refusal(reason) }),
      );
    if (signal.aborted) return;
    setLoaded({ view: wanted, ...result });
    setLoading(false);
  });
  useEffect(() => {
    const mine = new AbortController();
    queueMicrotask(() => void load(mine.signal));
    return () => mine.abort();
  }, [wanted, version, reloads]);
  useEffect(() => (loaded.problem === null ? undefined : later(() => setReloads((before) => before + 1), RETRY_MS)), [loaded]);
  return { ...loaded, loadedView: loaded.view, isCurrent: loaded.view === wanted };
}
