import { useEffect, useEffectEvent, useState } from "react";
import { useCluster } from "../../../data/cluster";
import type { FailedPage } from "../../../data/failedJobs";
import { get, later, refusal, type Refused } from "../../../data/http";
import { usePoller } from "../../../data/usePoller";
import { pageAddress, totalsAddress, type Target, type View } from "../../../lib/failedJobs";

const RETRY_MS = 2000;
const MINUTE_MS = 60_000;

interface Loaded {
  view: string;
  page: FailedPage | null;
  problem: Refused | null;
}

const totalsOf = (page: FailedPage) => [page.total, page.stuck, ...page.missing_brokers.map(({ broker, reason }) => broker + reason)].join();

/** Loads a page of failed jobs, and again whenever `version` or the totals change. `loadedView` says which view the page is of. */
export function usePage(target: Target, view: View, version: string) {
  const { now } = useCluster();
  const [loaded, setLoaded] = useState<Loaded>({ view: "", page: null, problem: null });
  const [retries, setRetries] = useState(0);
  const { data: totals } = usePoller<FailedPage>(
    () => totalsAddress(target),
    (answer) => answer as FailedPage,
  );
  // Only a poll that disagrees with the page asks for it again, so each poll does that at most once.
  const [outdatedBy, setOutdatedBy] = useState<FailedPage | null>(null);
  const [judged, setJudged] = useState(totals);
  const [isLoading, setLoading] = useState(true);
  if (totals !== judged) {
    setJudged(totals);
    if (totals !== null && loaded.page !== null && !isLoading && totalsOf(totals) !== totalsOf(loaded.page)) setOutdatedBy(totals);
  }
  const wanted = JSON.stringify(view);
  const minute = view.period === "all" ? 0 : Math.floor(now / MINUTE_MS);
  const load = useEffectEvent((signal: AbortSignal) => {
    const show = (page: FailedPage | null, problem: Refused | null) => {
      if (signal.aborted) return;
      setLoaded({ view: wanted, page, problem });
      setLoading(false);
    };
    setLoading(true);
    get(pageAddress(target, view, now), signal).then(
      (page) => show(page as FailedPage, null),
      (reason: unknown) => show(null, refusal(reason)),
    );
  });
  useEffect(() => {
    const mine = new AbortController();
    queueMicrotask(() => load(mine.signal));
    return () => mine.abort();
  }, [wanted, version, minute, outdatedBy, retries]);
  useEffect(() => (loaded.problem === null ? undefined : later(() => setRetries((before) => before + 1), RETRY_MS)), [loaded]);
  return { page: loaded.page, problem: loaded.problem, loadedView: loaded.view, isCurrent: loaded.view === wanted, isLoading };
}
