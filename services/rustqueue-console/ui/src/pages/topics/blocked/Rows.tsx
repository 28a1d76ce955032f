import { Button } from "@carbon/react";
import type { BlockedAction, BlockingJob } from "../../../data/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { useDesk } from "../../../manage/desk";
import { Time } from "../../../parts/Time";
import { useSay } from "../../../text/text";
import type { Order } from "../failed/Confirm";
import { ErrorText, Hidden, KeyText } from "../failed/Quoted";

interface Props {
  jobs: readonly BlockingJob[];
  /** The same jobs with their keys and errors, as far as those have arrived. Null if no Broker may show them. */
  named: readonly BlockingJob[] | null;
  labelledBy: string;
  isBusy: boolean;
  /** Null for somebody who may only look. */
  onOrder: ((order: Order) => void) | null;
}

export function Rows({ jobs, named, labelledBy, isBusy, onOrder }: Props) {
  const say = useSay();
  const { count } = useFormat();
  const absent = useDesk().letters === "open" ? "–" : <Hidden />;
  const button = (action: BlockedAction, { id, broker }: BlockingJob, isPossible: boolean) => (
    <Button size="sm" kind={action === "skip" ? "danger--tertiary" : "tertiary"} dangerDescription="" disabled={isBusy || !isPossible} aria-label={say("blockedAction", { action: say(`failedVerb_${action}`), id })} onClick={() => onOrder?.({ action, which: { ids: [id], broker }, jobs: [id] })}>
      {say(`failedVerb_${action}`)}
    </Button>
  );
  return (
    <table className="table" aria-labelledby={labelledBy}>
      <thead>
        <tr>
          <th scope="col">{say("failedId")}</th>
          {named !== null && <th scope="col">{say("blockedKey")}</th>}
          {named !== null && <th scope="col">{say("failedError")}</th>}
          {(["failedAttempts", "blockedBehind", "blockedNext"] as const).map((title) => (
            <th key={title} scope="col" className="number">
              {say(title)}
            </th>
          ))}
          {onOrder !== null && (
            <th scope="col">
              <span className="cds--visually-hidden">{say("actions")}</span>
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {jobs.map((job) => {
          const secret = named?.find((each) => each.id === job.id && each.broker === job.broker);
          return (
            <tr key={`${job.broker} ${job.id}`}>
              <th scope="row">
                <kbd>{job.id}</kbd>
              </th>
              {named !== null && <td data-label={say("blockedKey")} className="blocked__key">{secret?.key === undefined ? absent : <KeyText of={secret.key} />}</td>}
              {named !== null && <td data-label={say("failedError")} className="blocked__error">{secret === undefined ? absent : <ErrorText of={secret} />}</td>}
              <td data-label={say("failedAttempts")} className="number">
                {count(job.attempts)}
              </td>
              <td data-label={say("blockedBehind")} className="number">
                {count(job.waiting)}
              </td>
              <td data-label={say("blockedNext")} className="number">
                {job.state === "deferred" ? <Time at={job.due_at_ms} /> : say(`blockedNext_${job.state}`)}
              </td>
              {onOrder !== null && (
                <td className="blocked__buttons">
                  {button("retry_now", job, job.state === "deferred")} {button("skip", job, true)}
                </td>
              )}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
