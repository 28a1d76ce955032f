import { useState } from "react";
import type { FailedJob, FailedPage } from "../../../data/failedJobs";
import type { Pick } from "../../../lib/failedJobs";

/** The Console takes no more in one change. */
export const PICKS_MAX = 256;

export const pickOf = (job: FailedJob) => ({ id: job.id, shown: job.original_id ?? job.id });

/** The selected jobs, which may come from several pages and searches. `view` is the one that `page` is of. */
export function usePicks(page: FailedPage | null, view: string) {
  const [picked, setPicked] = useState<readonly Pick[]>([]);
  // A job that has left its page is no longer selected.
  const isGone = (pick: Pick) => pick.view === view && page?.jobs.every((job) => job.id !== pick.id) === true;
  if (picked.some(isGone)) setPicked(picked.filter((pick) => !isGone(pick)));
  const choose = (jobs: readonly FailedJob[], isChosen: boolean) => {
    const others = picked.filter((pick) => jobs.every((job) => job.id !== pick.id));
    setPicked(isChosen ? [...others, ...jobs.map((job) => ({ ...pickOf(job), view }))].slice(0, PICKS_MAX) : others);
  };
  return { picked, choose, clear: () => setPicked([]) };
}
