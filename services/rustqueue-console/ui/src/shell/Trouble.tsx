import { InlineNotification } from "@carbon/react";
import { useCluster } from "../data/cluster";
import { NOT_THE_CONSOLE, SIGNED_OUT } from "../data/http";
import { usePreferences } from "../lib/preferences";
import { Time } from "../parts/Time";
import { reported } from "../text/reported";
import { useSay } from "../text/text";

/** Above every page: the Console does not answer, or not everything answers the Console. */
export function Trouble() {
  const say = useSay();
  const { language } = usePreferences();
  const { snapshot, error } = useCluster();
  if (error !== null) {
    const isLogin = error.startsWith(SIGNED_OUT) || error === NOT_THE_CONSOLE;
    return (
      <InlineNotification kind="error" lowContrast hideCloseButton statusIconDescription={say("attention")} title={say(isLogin ? "signInAgain" : "noAnswer")}>
        {reported(language, error)} {!isLogin && /\b40[13]\b/.test(error) && say("denied")}{" "}
        {snapshot !== null && (
          <>
            {say("stillOld")} <Time at={snapshot.collected_at_ms} />
          </>
        )}
      </InlineNotification>
    );
  }
  if (snapshot === null || snapshot.complete) return null;
  const { ready_brokers: ready, desired_brokers: desired } = snapshot.cluster;
  return (
    <InlineNotification kind="warning" lowContrast hideCloseButton statusIconDescription={say("attention")} title={say("partial")}>
      {snapshot.errors.length === 0 ? say("tooFew", { ready, desired }) : snapshot.errors.map((one) => reported(language, one)).join("; ")}
    </InlineNotification>
  );
}
