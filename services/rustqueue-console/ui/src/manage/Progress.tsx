import { Close } from "@carbon/icons-react";
import { useEffect } from "react";
import { announce } from "../parts/announce";
import { Reported } from "../parts/Words";
import { useSay } from "../text/text";
import { hasEnded, type Job } from "./jobs";
import { keyOf } from "./changeRequest";

/** What became of the changes that this person made here. */
export const Progress = ({ jobs, onDismiss }: { jobs: readonly Job[]; onDismiss: (id: string) => void }) =>
  jobs.length > 0 && (
    <ul className="jobs">
      {jobs.map((job) => (
        <Line key={job.id} job={job} onDismiss={onDismiss} />
      ))}
    </ul>
  );

function Line({ job, onDismiss }: { job: Job; onDismiss: (id: string) => void }) {
  const say = useSay();
  const what = say("actOnName", { act: say(`act_${job.request.action}`), name: keyOf(job.request) });
  const text = say(`job_${job.stage}`, { what });
  useEffect(() => {
    if (job.stage !== "running") announce(text);
    // Not again in the other language.
    // eslint-disable-next-line react-hooks/exhaustive-deps
  }, [job.stage]);
  const label = say("dismiss", { what });
  return (
    <li className={`jobs__${job.stage}`}>
      <p>
        {text} {job.error !== null && <small><Reported text={job.error} /></small>}
      </p>
      {hasEnded(job) && (
        <button type="button" className="icon" aria-label={label} title={label} onClick={() => onDismiss(job.id)}>
          <Close />
        </button>
      )}
    </li>
  );
}
