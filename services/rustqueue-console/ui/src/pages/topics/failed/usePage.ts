import { useEffect, useState } from "react";
import type { FailedPage } from "../../../data/failedJobs";
import { get, refusal, type Refused } from "../../../data/http";

interface Loaded {
  address: string;
  page: FailedPage | null;
  problem: Refused | null;
}

/** Loads a page of failed jobs, and again whenever `version` changes. It is not polled, so rows don't move while somebody picks them. */
export function usePage(address: string, version: string) {
  const [loaded, setLoaded] = useState<Loaded>({ address: "", page: null, problem: null });
  useEffect(() => {
    const mine = new AbortController();
    const show = (page: FailedPage | null, problem: Refused | null) => {
      if (!mine.signal.aborted) setLoaded({ address, page, problem });
    };
    get(address, mine.signal).then(
      (page) => show(page as FailedPage, null),
      (reason: unknown) => show(null, refusal(reason)),
    );
    return () => mine.abort();
  }, [address, version]);
  return { page: loaded.page, problem: loaded.problem, isCurrent: loaded.address === address };
}
