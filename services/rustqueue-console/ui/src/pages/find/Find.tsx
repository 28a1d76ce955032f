import { useCallback, useEffect, useEffectEvent, useState } from "react";
import { useCluster, useSnapshot } from "../../data/cluster";
import type { Found } from "../../data/found";
import { get, refusal } from "../../data/http";
import { isTopicName, isUniqueId, jobId, type Query } from "../../lib/address";
import { useAddress } from "../../lib/useAddress";
import { useDesk } from "../../manage/desk";
import { Management } from "../../manage/Management";
import { Facts, Panel } from "../../parts/Panel";
import { SearchBox, UniqueSearchBox } from "../../parts/SearchBox";
import { Time } from "../../parts/Time";
import { Title } from "../../parts/Title";
import { Reported } from "../../parts/Words";
import { useSay } from "../../text/text";
import { BlockedKeys } from "../topics/blocked/BlockedKeys";
import { useLinks } from "../topics/links";
import { FateText, named } from "./Fate";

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
  const { topics } = useSnapshot();
  const sought = soughtBy(query);
  const [searches, setSearches] = useState(0);
  const again = () => setSearches(searches + 1);
  return (
    <Management topics={topics}>
      <Title title={say("searchTitle")} isLive />
      <SearchBox first={query.id ?? ""} onSearch={again} />
      <p className="message-search">{say("searchByUniqueId")}</p>
      <UniqueSearchBox topic={query.topic ?? ""} uniqueId={query.unique_id ?? ""} onSearch={again} />
      <div aria-live="polite">{sought !== null && <Result key={`${sought.search} ${searches}`} {...sought} />}</div>
    </Management>
  );
}

function Result({ title, search, topic }: Sought) {
  const say = useSay();
  const links = useLinks();
  const { now } = useCluster();
  const [answer, setAnswer] = useState<(Found & { at: number }) | null>(null);
  const { topics } = useSnapshot();
  const { status } = useDesk();
  const [changes, setChanges] = useState(0);
  const changed = useCallback(() => setChanges((before) => before + 1), []);
  const show = useEffectEvent((found: Found) => setAnswer({ ...found, at: now }));
  useEffect(() => {
    const mine = new AbortController();
    get(`api/v1/find?${search}`, mine.signal).then(
      (found) => show(found as Found),
      (reason: unknown) => mine.signal.aborted || show({ result: "failed", found: [], errors: [refusal(reason).message] }),
    );
    return () => mine.abort();
  }, [search, changes]);
  if (answer === null) return <p>{say("search_asking")}</p>;
  const topicOf = (message: { topic?: string }) => topic ?? message.topic ?? "";
  const verdict = topic !== undefined && answer.result === "not_found" ? "unknown_unique_id" : answer.result;
  const isOrdered = (name: string, channel: string) => topics.find((t) => t.name === name)?.channels.find((c) => c.name === channel)?.max_running_per_key !== undefined;
  const ordered = answer.found.flatMap(({ message }) => message.channels.map(({ channel }) => ({ topic: topicOf(message), channel, only: message.id }))).filter((each) => isOrdered(each.topic, each.channel));
  return (
    <>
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
              ...message.channels.map((fate) => [fate.channel === "" ? say("searchUnrouted") : `${say("channel")} ${fate.channel}`, <FateText key={fate.channel} topic={topicOf(message)} id={message.id} fate={fate} />] as const),
            ]}
          />
        ))}
        <p className="empty">
          {say("searchedAt")} <Time at={answer.at} />
        </p>
      </Panel>
      <div aria-live="off">{status?.dead_letters === true && ordered.map((each) => <BlockedKeys key={`${each.only} ${each.channel}`} {...each} onChanged={changed} />)}</div>
    </>
  );
}
