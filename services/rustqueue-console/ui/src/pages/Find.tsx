import { useEffect, useEffectEvent, useState } from "react";
import { useCluster } from "../data/cluster";
import type { Fate, Found } from "../data/found";
import { get, refusal } from "../data/http";
import { isTopicName, isUniqueId, jobId, type Query } from "../lib/address";
import { useAddress } from "../lib/useAddress";
import { Facts, Panel } from "../parts/Panel";
import { SearchBox, UniqueSearchBox } from "../parts/SearchBox";
import { Time } from "../parts/Time";
import { Title } from "../parts/Title";
import { Reported } from "../parts/Words";
import { known, useSay, type Say } from "../text/text";
import { useLinks } from "./topics/links";

const named = (say: Say, prefix: string, code: string) => {
  const key = prefix + code;
  return known(key) ? say(key) : code;
};

interface Sought {
  title: string;
  /** The query string for `api/v1/find`. */
  search: string;
  /** Only with a unique ID. */
  topic?: string;
}

function soughtBy({ id = "", topic = "", unique_id: uniqueId }: Query): Sought | null {
  if (uniqueId !== undefined) return isTopicName(topic) && isUniqueId(uniqueId) ? { title: uniqueId, search: `topic=${encodeURIComponent(topic)}&unique_id=${encodeURIComponent(uniqueId)}`, topic } : null;
  const job = jobId(id);
  return job === null ? null : { title: job, search: `id=${job}` };
}

/** Finds the job that the address names by its ID, or by its Topic and unique ID, and shows what each Channel has done with it. */
export function Find() {
  const say = useSay();
  const { query } = useAddress();
  const sought = soughtBy(query);
  const [searches, setSearches] = useState(0);
  const again = () => setSearches(searches + 1);
  return (
    <>
      <Title title={say("searchTitle")} isLive />
      <SearchBox first={query.id ?? ""} onSearch={again} />
      <p className="message-search">{say("searchByUniqueId")}</p>
      <UniqueSearchBox topic={query.topic ?? ""} uniqueId={query.unique_id ?? ""} onSearch={again} />
      <div aria-live="polite">{sought !== null && <Result key={`${sought.search} ${searches}`} {...sought} />}</div>
    </>
  );
}

function Result({ title, search, topic }: Sought) {
  const say = useSay();
  const links = useLinks();
  const { now } = useCluster();
  const [answer, setAnswer] = useState<(Found & { at: number }) | null>(null);
  const show = useEffectEvent((found: Found) => setAnswer({ ...found, at: now }));
  useEffect(() => {
    const mine = new AbortController();
    get(`api/v1/find?${search}`, mine.signal).then(
      (found) => show(found as Found),
      (reason: unknown) => mine.signal.aborted || show({ result: "failed", found: [], errors: [refusal(reason).message] }),
    );
    return () => mine.abort();
  }, [search]);
  if (answer === null) return <p>{say("search_asking")}</p>;
  const topicOf = (message: { topic?: string }) => topic ?? message.topic ?? "";
  const verdict = topic !== undefined && answer.result === "not_found" ? "unknown_unique_id" : answer.result;
  return (
    <Panel title={title}>
      {answer.result !== "found" && <p className="message-search">{named(say, "search_", verdict)}</p>}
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
            [say("topic"), <a key="topic" href={links.topic(topicOf(message))}>{topicOf(message)}</a>],
            [say("searchPublished"), message.published_at_ms === undefined ? null : <Time key="at" at={message.published_at_ms} />],
            ...message.channels.map((fate) => [fate.channel === "" ? say("searchUnrouted") : `${say("channel")} ${fate.channel}`, <FateText key={fate.channel} fate={fate} letter={links.failedJobs(topicOf(message), fate.channel, message.id)} />] as const),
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
