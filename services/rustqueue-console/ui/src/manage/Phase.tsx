import { Tag } from "@carbon/react";
import { useCluster } from "../data/cluster";
import type { Managed } from "../data/snapshot";
import { Time } from "../parts/Time";
import { Reported } from "../parts/Words";
import { known, useSay } from "../text/text";

/** Nothing while it is as it should be. */
export function PhaseTag({ of }: { of: Managed }) {
  const say = useSay();
  const key = `phase_${of.managed_phase}`;
  if (!known(key)) return null;
  return (
    <Tag size="sm" type={of.managed_phase === "FAILED" ? "red" : "gray"}>
      {say(key)}
    </Tag>
  );
}

/** Why a change failed or waits, and until when nobody can use the name. */
export function PhaseNote({ of }: { of: Managed }) {
  const say = useSay();
  const { now } = useCluster();
  const until = of.tombstone_until_ms ?? 0;
  return (
    <>
      {of.management_error !== null && <small className="unseen"><Reported text={of.management_error} /></small>}
      {until > now && (
        <small className="unseen">
          {say("closedUntil")} <Time at={until} />
        </small>
      )}
    </>
  );
}
