import type { FailedJob, FailedPage } from "../../../data/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { Time } from "../../../parts/Time";
import { known, useSay } from "../../../text/text";
import { ErrorAndKey, Hidden } from "./Quoted";

interface Props {
  page: FailedPage;
  labelledBy: string;
  isUnlocked: boolean;
  /** Otherwise they are the rows of the last view, which nobody must select by mistake. */
  isCurrent: boolean;
  /** Null for somebody who may only look. */
  chosen: readonly string[] | null;
  onChoose: (jobs: readonly FailedJob[], isChosen: boolean) => void;
}

export function Rows({ page, labelledBy, isUnlocked, isCurrent, chosen, onChoose }: Props) {
  const say = useSay();
  const { count } = useFormat();
  const { jobs } = page;
  const cause = (job: FailedJob) => {
    const key = `searchCause_${job.cause ?? ""}`;
    return known(key) ? say(key) : (job.cause ?? "–");
  };
  return (
    <table className="table" aria-labelledby={labelledBy} aria-busy={!isCurrent}>
      <thead>
        <tr>
          {chosen !== null && (
            <td className="failed__check">
              <input type="checkbox" aria-label={say("failedChoosePage")} disabled={!isCurrent} checked={jobs.every((job) => chosen.includes(job.id))} onChange={(event) => onChoose(jobs, event.target.checked)} />
            </td>
          )}
          <th scope="col">{say("failedId")}</th>
          {page.has_errors && <th scope="col">{say("failedError")}</th>}
          <th scope="col">{say("failedCause")}</th>
          <th scope="col" className="number">
            {say("failedAttempts")}
          </th>
          <th scope="col" className="number">
            {say("failedAt")}
          </th>
        </tr>
      </thead>
      <tbody>
        {jobs.map((job) => (
          <tr key={`${job.broker} ${job.id}`}>
            {chosen !== null && (
              <td className="failed__check">
                <input
                  type="checkbox"
                  aria-label={say("failedChoose", { id: job.original_id ?? job.id })}
                  checked={chosen.includes(job.id)}
                  disabled={!isCurrent}
                  onChange={(event) => onChoose([job], event.target.checked)}
                />
              </td>
            )}
            <th scope="row">
              <kbd>{job.original_id ?? job.id}</kbd>
              {job.original_id === null && <small>{say("failedOwnId")}</small>}
            </th>
            {page.has_errors && <td className="failed__error">{isUnlocked && page.with_errors ? <ErrorAndKey of={job} /> : <Hidden />}</td>}
            <td data-label={say("failedCause")}>{cause(job)}</td>
            <td data-label={say("failedAttempts")} className="number">
              {job.deliveries === null ? "–" : count(job.deliveries)}
            </td>
            <td data-label={say("failedAt")} className="number">
              <Time at={job.failed_at_ms} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
