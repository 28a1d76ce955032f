import { useEffect, useRef } from "react";
import { isOfBlockedKey, outcome } from "../../../lib/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { announce } from "../../../parts/announce";
import { Reported } from "../../../parts/Words";
import { useSay } from "../../../text/text";
import type { Followed } from "./useChange";

/** How far a change has come, and which Brokers have stopped early. */
export function Result({ change }: { change: Followed }) {
  const say = useSay();
  const { count } = useFormat();
  const holder = useRef<HTMLDivElement>(null);
  const { id, action, running, isMine, isLost } = change;
  const { failures, gone, inDoubt } = outcome(change);
  const done = inDoubt ? say("atLeast", { value: count(change.done) }) : count(change.done);
  const isUndone = isOfBlockedKey(change) && change.done === 0;
  const end = isUndone ? say(failures.length === 0 ? "blockedGone" : inDoubt ? "blockedInDoubt" : "blockedRefused") : say(`failedDone_${action}`, { count: done });
  const summary = isLost ? say("failedLost") : running ? say(`failedRunning_${action}`, { count: done, total: count(change.total) }) : end;
  // The button that has started it is about to be disabled or removed, so the keyboard goes on from here.
  useEffect(() => {
    if (isMine) holder.current?.focus();
  }, [id, isMine]);
  useEffect(() => {
    if (!running) announce(summary);
  }, [running, summary]);
  const state = running ? "running" : isLost || failures.length > 0 ? "failed" : "done";
  return (
    <div ref={holder} tabIndex={-1} className={`failed__result failed__result--${state}`}>
      <p>
        {summary} {!running && !isLost && !isUndone && gone > 0 && say("failedGone", { count: count(gone) })}
      </p>
      {failures.map((part) => (
        <p key={part.broker}>
          {!isUndone && say(part.in_doubt ? "failedInDoubt" : "failedStopped", { broker: part.broker, count: count(part.done), total: count(part.total) })}
          <small>
            <Reported text={part.error} />
          </small>
        </p>
      ))}
    </div>
  );
}
