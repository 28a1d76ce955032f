import { Tag } from "@carbon/react";
import { useSnapshot } from "../../data/cluster";
import type { Channel, Topic } from "../../data/snapshot";
import { holdsLetters } from "../../lib/backlogs";
import { connections, unread } from "../../lib/find";
import { unfinished } from "../../lib/lastKnown";
import { lettersKnown } from "../../lib/letters";
import { useFormat } from "../../lib/useFormat";
import { Actions } from "../../manage/Actions";
import { acts, useDesk } from "../../manage/desk";
import { PhaseNote, PhaseTag } from "../../manage/Phase";
import { Strip } from "../../manage/Strip";
import { Anomalies } from "../../parts/Anomalies";
import { Count, Unseen, useFigure, usePhrase } from "../../parts/Count";
import { Outlook } from "../../parts/Outlook";
import { Facts, Panel } from "../../parts/Panel";
import { SearchBox, UniqueSearchBox } from "../../parts/SearchBox";
import { Table, type Column } from "../../parts/Table";
import { Tile, Tiles } from "../../parts/Tile";
import { Time } from "../../parts/Time";
import { Title } from "../../parts/Title";
import { useSay } from "../../text/text";
import { BlockedTag } from "./blocked/BlockedCount";
import { Connections } from "./Connections";
import { Declaration } from "./Declaration";
import { HomeNote, HomeTag } from "./Home";
import { LettersLink, LettersOrigin } from "./Letters";
import { LimitTag } from "./Limits";
import { ChannelLink, useLinks } from "./links";

export function TopicPage({ topic, topics }: { topic: Topic; topics: Topic[] }) {
  const say = useSay();
  const links = useLinks();
  const { count, short, rate, bytes, duration, jobTime } = useFormat();
  const ttl = topic.message_ttl_seconds;
  const desk = useDesk();
  const snapshot = useSnapshot();
  const phrase = usePhrase(topic.missing === null);
  const figure = useFigure(topic.missing === null);
  const anomalies = snapshot.anomalies.filter((a) => a.topic === topic.name && a.channel == null);
  const actions: Column<Channel> = { key: "actions", title: "actions", number: true, cell: (c) => <Actions topic={topic} channel={c} /> };
  const usual: Column<Channel> = { key: "job", title: "jobTime", tip: "jobTimeTip", number: true, from: "laptop", by: (c) => c.job_ms ?? null, cell: (c) => show(c.job_ms ?? null, jobTime) };
  const columns: Column<Channel>[] = [
    { key: "name", title: "channel", by: (c) => c.name, cell: (c) => <Name topic={topic} channel={c} topics={topics} /> },
    { key: "waiting", title: "waiting", tip: "waitingTip", number: true, by: (c) => c.waiting, cell: (c) => <Count value={c.waiting} of={c} /> },
    { key: "inFlight", title: "inFlight", tip: "inFlightTip", number: true, from: "medium", by: (c) => c.in_flight, cell: (c) => <Count value={c.in_flight} of={c} /> },
    { key: "deferred", title: "deferred", tip: "deferredTip", number: true, from: "medium", by: (c) => c.deferred, cell: (c) => <Count value={c.deferred} of={c} /> },
    { key: "total", title: "total", tip: "totalTip", number: true, from: "widest", by: (c) => unfinished(c), cell: (c) => <Count value={c.depth} of={c} /> },
    { key: "outlook", title: "outlook", tip: "outlookTip", from: "medium", by: (c) => c.depth_change_per_second, cell: (c) => <Outlook of={c} /> },
    { key: "oldest", title: "oldest", tip: "oldestTip", number: true, smallestFirst: true, from: "medium", by: (c) => c.oldest_waiting_at_ms, cell: (c) => <Time at={c.oldest_waiting_at_ms} /> },
    { key: "finished", title: "finished", tip: "finishedTip", number: true, from: "wide", by: (c) => c.finished_per_second, cell: (c) => <Count value={c.finished_per_second} of={c} write={rate} /> },
    { key: "again", title: "again", tip: "againTip", number: true, from: "wide", by: again, cell: (c) => <Count value={again(c)} of={c} write={rate} /> },
    ...(topic.channels.some((c) => c.job_ms !== undefined) ? [usual] : []),
    { key: "clients", title: "connected", tip: "connectionsTip", number: true, from: "medium", by: (c) => connections({ channels: [c] }), cell: (c) => <Connections of={{ channels: [c] }} /> },
    ...(acts(desk) ? [actions] : []),
  ];
  return (
    <>
      <Title named title={topic.name} path={[[say("topics"), links.list()]]} actions={<Actions topic={topic} />}>
        {topic.paused && <Tag>{say("paused")}</Tag>} <HomeTag topic={topic} /> <PhaseTag of={topic} />
      </Title>
      <PhaseNote of={topic} />
      <Strip create={topic.managed_phase === "ACTIVE" ? { action: "create", topic: topic.name, channel: "", ttl: null } : null} />
      <HomeNote topic={topic} />
      <Unseen missing={topic.missing} />
      {anomalies.length > 0 && <Anomalies of={anomalies} />}
      <Tiles>
        {holdsLetters(topic) ? (
          <Tile label={say("letters")} value={figure(lettersKnown(topic), short)} exact={figure(lettersKnown(topic), count)} />
        ) : (
          <Tile label={say("waiting")} value={figure(topic.waiting, short)} exact={figure(topic.waiting, count)} />
        )}
        <Tile label={say("inFlight")} value={figure(topic.in_flight, short)} exact={figure(topic.in_flight, count)} sub={phrase("deferredSub", topic.deferred)} />
        <Tile label={say("published")} value={show(topic.published_per_second, (value) => figure(value, rate))} sub={phrase("publishedSub", topic.published_count)} />
        <Tile label={say("stored")} value={figure(topic.stored_messages, short)} exact={figure(topic.stored_messages, count)} sub={figure(topic.segment_bytes, bytes)} />
      </Tiles>
      {holdsLetters(topic) && <LettersOrigin letters={topic} topics={topics} />}
      <Table title={say("channels")} columns={columns} rows={topic.channels} id={(c) => c.name} sort="-waiting" question={topic.name} hold={desk.opened !== null} empty={say(holdsLetters(topic) ? "lettersStay" : "noChannels")} />
      <Panel title={say("searchTitle")}>
        <SearchBox />
        {topic.declared?.unique_seconds !== undefined && <UniqueSearchBox topic={topic.name} isTopicFixed />}
      </Panel>
      {topic.declared !== undefined && <Declaration topic={topic} declared={topic.declared} />}
      <Panel title={say("about", { name: topic.name })}>
        <Facts
          of={[
            [say("delivery"), topic.policies_differ ? say("policiesDiffer") : ttl === null ? say("reliable") : say("ttl", { time: duration(ttl) })],
            [say("discarded"), ttl === null ? null : figure(topic.ttl_discarded_messages, count)],
            [say("brokers"), topic.owners.join(", ")],
            [say("segments"), `${figure(topic.segment_count, count)} (${figure(topic.segment_bytes, bytes)})`],
            [say("oldest"), topic.oldest_waiting_at_ms === null ? null : <Time key="oldest" at={topic.oldest_waiting_at_ms} />],
          ]}
        />
      </Panel>
    </>
  );
}

const show = (value: number | null, how: (value: number) => string) => (value === null ? "–" : how(value));

/** Messages that come once more: sent back, or not finished in time. */
const again = (c: Channel) => (c.requeued_per_second === null || c.timed_out_per_second === null ? null : c.requeued_per_second + c.timed_out_per_second);

function Name({ topic, channel, topics }: { topic: Topic; channel: Channel; topics: Topic[] }) {
  const say = useSay();
  return (
    <>
      <ChannelLink topic={topic.name} channel={channel.name} /> {(channel.paused || topic.paused) && <Tag size="sm">{say(channel.paused ? "paused" : "topicPaused")}</Tag>}
      {channel.ephemeral && <Tag size="sm">{say("ephemeral")}</Tag>} {unread(channel) && <Tag size="sm">{say("noConsumer")}</Tag>} <LimitTag channel={channel} /> <BlockedTag channel={channel} /> <PhaseTag of={channel} />
      <PhaseNote of={channel} />
      <LettersLink topic={topic.name} channel={channel} topics={topics} />
      <Unseen missing={channel.missing} />
    </>
  );
}
