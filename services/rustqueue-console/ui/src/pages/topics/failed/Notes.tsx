import { useSnapshot } from "../../../data/cluster";
import type { FailedPage, MissingBroker } from "../../../data/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { Reported, Sentence } from "../../../parts/Words";
import { known, useSay } from "../../../text/text";

/** What the list leaves out, and why. */
export function Notes({ page }: { page: FailedPage }) {
  const say = useSay();
  const { count } = useFormat();
  return (
    <>
      <MissingBrokers of={page.missing_brokers} />
      {page.stuck > 0 && (
        <p className="warning">
          <Sentence text={say("failedStuck", { count: count(page.stuck) })} />
        </p>
      )}
      {!page.has_errors && page.total > 0 && <ErrorsOff />}
    </>
  );
}

export function ErrorsOff() {
  const say = useSay();
  const inKubernetes = useSnapshot().cluster.namespace !== "";
  return (
    <p className="empty">
      <Sentence text={say(inKubernetes ? "failedErrorsOffInChart" : "failedErrorsOff")} />
    </p>
  );
}

export function MissingBrokers({ of }: { of: readonly MissingBroker[] }) {
  const say = useSay();
  return of.map(({ broker, reason, detail }) => {
    const key = `failedMissing_${reason}`;
    return (
      <p key={broker} className="warning">
        <Sentence text={say(known(key) ? key : "failedMissing_failed", { broker })} />
        <small>
          <Reported text={detail} />
        </small>
      </p>
    );
  });
}
