import type { BlockedPage } from "../../../data/failedJobs";
import { useAnswer } from "../../../data/useAnswer";
import { usePoller } from "../../../data/usePoller";
import { blockedAddress, type Target } from "../../../lib/failedJobs";
import { useDesk } from "../../../manage/desk";
import { useForgotten } from "../failed/useForgotten";

/** Polls the blocked keys. Their names and errors are in `named`, which is read again only when a job or its attempt has changed. */
export function useBlocked(target: Target) {
  const { letters } = useDesk();
  const { data: page, error, refresh } = usePoller<BlockedPage>(
    () => blockedAddress(target, false),
    (answer) => answer as BlockedPage,
  );
  const mayRead = letters === "open" && page !== null && page.has_errors && page.jobs.length > 0;
  const attempts = page?.jobs.map((job) => `${job.id} ${job.attempts} ${job.state}`).sort().join() ?? "";
  const named = useAnswer(mayRead ? blockedAddress(target, true) : null, attempts) as BlockedPage | null;
  useForgotten(named?.with_errors === false);
  return { page, error, refresh, named: named?.with_errors === true ? named.jobs : [] };
}
