import { useMemo } from "react";
import { useCluster, useSnapshot } from "../../data/cluster";
import type { Topic } from "../../data/snapshot";
import { useAddress } from "../../lib/useAddress";
import { Management } from "../../manage/Management";
import { departures, present } from "../../manage/menu";
import { Title } from "../../parts/Title";
import { useSay } from "../../text/text";
import { ChannelPage } from "./ChannelPage";
import { TroubledHomes } from "./Home";
import { TopicList } from "./TopicList";
import { TopicPage } from "./TopicPage";

export function Topics() {
  const { topics, missing_topics } = useSnapshot();
  const { now } = useCluster();
  const all = useMemo(() => [...topics, ...missing_topics], [topics, missing_topics]);
  // The same list from second to second, until a deleted name leaves it.
  const moments = useMemo(() => departures(all), [all]);
  const last = moments.reduce((latest, at) => (at <= now ? Math.max(latest, at) : latest), 0);
  const shown = useMemo(() => present(all, last), [all, last]);
  return (
    <Management topics={all}>
      <Shown topics={shown} />
    </Management>
  );
}

/** The list, one Topic, or one Channel, as the address says. */
function Shown({ topics }: { topics: Topic[] }) {
  const say = useSay();
  const { query } = useAddress();
  const { complete } = useSnapshot();
  if (query.topic === undefined) return <TopicList topics={topics} />;
  const topic = topics.find((t) => t.name === query.topic);
  const channel = topic?.channels.find((c) => c.name === query.channel);
  if (topic !== undefined && query.channel === undefined) return <TopicPage topic={topic} topics={topics} />;
  if (topic !== undefined && channel !== undefined) return <ChannelPage key={`${topic.name}/${channel.name}`} topic={topic} channel={channel} topics={topics} />;
  return (
    <>
      <Title title={query.channel ?? query.topic} path={[[say("topics"), "#topics"]]} />
      <p className="empty">{say(!complete ? "notOnResponding" : topic === undefined ? "noSuchTopic" : "noSuchChannel")}</p>
      <TroubledHomes />
    </>
  );
}
