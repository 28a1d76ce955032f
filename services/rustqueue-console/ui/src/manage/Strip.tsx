import { Locked, Unlocked } from "@carbon/icons-react";
import { Button } from "@carbon/react";
import { useEffect, useState } from "react";
import { useSnapshot } from "../data/cluster";
import { refusal, type Refused } from "../data/http";
import { useFormat } from "../lib/useFormat";
import { announce } from "../parts/announce";
import { Time } from "../parts/Time";
import { useSay } from "../text/text";
import { useDesk } from "./desk";
import { Problem } from "./Problem";
import { useTitle } from "./useTitle";
import type { ChangeRequest } from "./changeRequest";

/** Whether something can be changed here, and until when. `create` is what this page can make. `forLetters`: it is about failed jobs. */
export function Strip({ create = null, forLetters = false }: { create?: ChangeRequest | null; forLetters?: boolean }) {
  const say = useSay();
  const { duration } = useFormat();
  const { complete } = useSnapshot();
  const desk = useDesk();
  const { left, status, session, open } = desk;
  const access = forLetters ? desk.letters : desk.access;
  const [problem, setProblem] = useState<Refused | null>(null);
  const isEnding = left !== null;
  const warning = left === null ? "" : say("locksIn", { time: duration(left / 1000) });
  useEffect(() => {
    if (isEnding) announce(warning);
    // Once, and not with each second.
    // eslint-disable-next-line react-hooks/exhaustive-deps
  }, [isEnding]);
  if (status === null) return null;
  if (status.foreign !== undefined) {
    return (
      <p className="strip">
        {say("foreignName")} <small>{status.foreign}</small>
      </p>
    );
  }
  if (access === "reader") return <p className="strip">{say("readsOnly")}</p>;
  if (access === "absent") return <p className="strip">{say(status.dead_letters === true ? "failedOnly" : "observesOnly")}</p>;
  const isUnlocked = access === "open";
  const unlock = () => open({ kind: "unlock" });
  const lock = () => {
    setProblem(null);
    session.lock().catch((reason: unknown) => setProblem(refusal(reason)));
  };
  return (
    <div className={isEnding ? "strip strip--ending" : "strip"} role="group" aria-label={say("changes")}>
      <p>
        {isUnlocked ? <Unlocked /> : <Locked />}
        {isEnding && warning}
        {isUnlocked && !isEnding && (
          <>
            {say("unlockedUntil")} <Time at={status.expires_at_ms} />
            {say("stop")}
          </>
        )}
        {!isUnlocked && say("locked")} {isUnlocked && status.user != null && say("recorded", { user: status.user })} {!complete && !forLetters && say("waitForAll")}
      </p>
      {isEnding && (
        <Button size="sm" kind="tertiary" onClick={unlock}>
          {say("unlockAnew")}
        </Button>
      )}
      {/* One button does both, so that it keeps the focus. */}
      <Button size="sm" kind={isUnlocked ? "ghost" : "tertiary"} onClick={isUnlocked ? lock : unlock}>
        {say(isUnlocked ? "lock" : "unlock")}
      </Button>
      {create !== null && <Create request={create} isUnlocked={isUnlocked} />}
      {problem !== null && <Problem of={problem} />}
    </div>
  );
}

function Create({ request, isUnlocked }: { request: ChangeRequest; isUnlocked: boolean }) {
  const { open } = useDesk();
  const title = useTitle(request);
  return (
    <Button size="sm" disabled={!isUnlocked} onClick={() => open({ kind: "change", request })}>
      {title}
    </Button>
  );
}
