import { useEffect, useEffectEvent, useState } from "react";
import { useCluster } from "../data/cluster";
import type { Fate, Found } from "../data/found";
import { get, refusal } from "../data/http";
import { jobId } from "../lib/address";
import { useAddress } from "../lib/useAddress";
import { Facts, Panel } from "../parts/Panel";
import { SearchBox } from "../parts/SearchBox";
import { Time } from "../parts/Time";
import { Title } from "../parts/Title";
import { Reported } from "../parts/Words";
import { known, useSay, type Say } from "../text/text";
import { useLinks } from "./topics/links";

const named = (say: Say, prefix: string, code: string) => {
  const key = prefix + code;
  return known(key) ? say(key) : code;
};

/** Finds a job in any Topic by the ID in the address, and shows what each Channel has done with it. */
export function Find() {
  const say = useSay();
  const typed = useAddress().query.id ?? "";
  const id = jobId(typed);
  const [searches, setSearches] = useState(0);
  return (
    <>
      <Title title={say("searchTitle")} isLive />
      <SearchBox first={typed} onSearch={() => setSearches(searches + 1)} />
      <div aria-live="polite">{id !== null && <Result key={`${id} ${searches}`} id={id} />}</div>
    </>
  );
}

function Result({ id }: { id: string }) {
  const say = useSay();
  const links = useLinks();
  const { now } = useCluster();
  const [answer, setAnswer] = useState<(Found & { at: number }) | null>(null);
  const show = useEffectEvent((found: Found) => setAnswer({ ...found, at: now }));
  useEffect(() => {
    const mine = new AbortController();
    get(`api/v1/find?id=${id}`, mine.signal).then(
      (found) => show(found as Found),
      (reason: unknown) => mine.signal.aborted || show({ result: "failed", found: [], errors: [refusal(reason).message] }),
    );
    return () => mine.abort();
  }, [id]);
  if (answer === null) return <p>{say("search_asking")}</p>;
  return (
    <Panel title={id}>
      {answer.result !== "found" && <p className="message-search">{named(say, "search_", answer.result)}</p>}
      {answer.result !== "found" &&
        answer.errors.map((error) => (
          <p key={error} className="message-search">
            <Reported text={error} />
          </p>
        ))}
      {answer.found.map(({ broker, message }) => (
        <Facts
          key={broker}
          of={[
            [say("searchId"), `${message.id} (${broker})`],
            [say("topic"), <a key="topic" href={links.topic(message.topic)}>{message.topic}</a>],
            [say("searchPublished"), message.published_at_ms === undefined ? null : <Time key="at" at={message.published_at_ms} />],
            ...message.channels.map((fate) => [fate.channel === "" ? say("searchUnrouted") : `${say("channel")} ${fate.channel}`, <FateText key={fate.channel} fate={fate} letter={links.failedJobs(message.topic, fate.channel, message.id)} />] as const),
          ]}
        />
      ))}
      <p className="empty">
        {say("searchedAt")} <Time at={answer.at} />
      </p>
    </Panel>
  );
}

function FateText({ fate, letter }: { fate: Fate; letter: string }) {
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
      {fate.state === "dead_letter" && <a href={letter}>{say("searchOpenLetter")}</a>}
    </>
  );
}
