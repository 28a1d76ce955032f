import { useSnapshot } from "../../data/cluster";
import type { FailedPage } from "../../data/failedJobs";
import type { Fate } from "../../data/found";
import { useAnswer } from "../../data/useAnswer";
import { pageAddress } from "../../lib/failedJobs";
import { useFormat } from "../../lib/useFormat";
import { useDesk } from "../../manage/desk";
import { Time } from "../../parts/Time";
import { known, useSay, type Say } from "../../text/text";
import { ErrorAndKey } from "../topics/failed/Quoted";
import { useLinks } from "../topics/links";

export const named = (say: Say, prefix: string, code: string) => {
  const key = prefix + code;
  return known(key) ? say(key) : code;
};

interface Props {
  topic: string;
  id: string;
  fate: Fate;
}

/** What one Channel has done with a job. */
export function FateText({ topic, id, fate }: Props) {
  const say = useSay();
  // The Broker calls a cancelled job finished, as older clients expect.
  const shown = (state: string) => named(say, "searchState_", fate.cancelled === true && state.startsWith("finished") ? "cancelled" : state);
  const details = [
    fate.cause === undefined ? "" : named(say, "searchCause_", fate.cause),
    fate.attempts === undefined ? "" : say("searchDeliveries", { count: fate.attempts }),
    fate.letter_id === undefined ? "" : say("searchLetter", { id: fate.letter_ids?.join(", ") ?? fate.letter_id }),
    fate.redriven_id === undefined ? "" : say("searchRedriven", { id: fate.redriven_id }),
    fate.redriven_state === undefined ? "" : shown(fate.redriven_state),
    fate.holder ?? "",
  ];
  return (
    <>
      {shown(fate.state)} {fate.state === "deferred" && <Time at={fate.due_at_ms} />}
      {details.map((detail) => (detail === "" ? "" : ` · ${detail}`)).join("")} {fate.redriven_state === "deferred" && <Time at={fate.due_at_ms} />}
      {fate.state === "dead_letter" && <Failure topic={topic} id={id} fate={fate} />}
      {fate.state === "waiting" && <Blocked topic={topic} id={id} fate={fate} />}
    </>
  );
}

/** A Console that doesn't list failed jobs can only lead to the commands on the Channel's page. */
function Failure({ topic, id, fate: { channel } }: Props) {
  const say = useSay();
  const links = useLinks();
  const { letters } = useDesk();
  const page = useAnswer(letters === "open" ? pageAddress({ topic, channel }, { id }) : null) as FailedPage | null;
  const job = page?.has_errors === true && page.with_errors ? page.jobs.at(-1) : undefined;
  if (letters === "unknown") return null;
  if (letters === "absent") return <a href={links.channel(topic, channel)}>{say("searchOpenChannel")}</a>;
  return (
    <>
      <a href={links.failedJobs(topic, channel, id)}>{say("searchOpenLetter")}</a>
      {job !== undefined && (
        <div>
          <ErrorAndKey of={job} />
        </div>
      )}
    </>
  );
}

/** A waiting job's key is not known here, so this is only a hint. */
function Blocked({ topic, fate: { channel } }: Props) {
  const say = useSay();
  const links = useLinks();
  const { count } = useFormat();
  const keys = useSnapshot().topics.find((t) => t.name === topic)?.channels.find((c) => c.name === channel)?.blocked_keys ?? 0;
  return keys > 0 && <>· <a href={links.channel(topic, channel)}>{say("blockedInChannel", { count: count(keys) })}</a></>;
}
