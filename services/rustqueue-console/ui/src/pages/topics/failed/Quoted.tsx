// What a worker or a producer has written. It is shown exactly as the Broker has it, where a line break is already `\n`.
import type { FailedJob } from "../../../data/failedJobs";
import { visible } from "../../../lib/format";
import { useDesk } from "../../../manage/desk";
import { useSay } from "../../../text/text";

export function ErrorText({ of }: { of: Pick<FailedJob, "error" | "error_is_cut"> }) {
  const say = useSay();
  return of.error === null ? <span className="empty">{say("failedErrorNone")}</span> : <samp>{visible(of.error) + (of.error_is_cut === true ? "…" : "")}</samp>;
}

export const KeyText = ({ of }: { of: string }) => <samp className="failed__key">{visible(of)}</samp>;

/** Stands for an error or a key that this person can't see at the moment. */
export function Hidden() {
  const say = useSay();
  return <span className="empty">{say(useDesk().letters === "reader" ? "failedErrorHidden" : "failedErrorLocked")}</span>;
}

export function ErrorAndKey({ of }: { of: FailedJob }) {
  const say = useSay();
  return (
    <>
      <ErrorText of={of} />
      {of.key !== undefined && (
        <small className="unseen">
          {say("failedKey")} <KeyText of={of.key} />
        </small>
      )}
    </>
  );
}
