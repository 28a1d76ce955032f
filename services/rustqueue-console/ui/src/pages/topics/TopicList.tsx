import { Download, Star, StarFilled } from "@carbon/icons-react";
import { Button, Tag } from "@carbon/react";
import { useDeferredValue, useMemo } from "react";
import { useSnapshot } from "../../data/cluster";
import type { Topic } from "../../data/snapshot";
import { holdsLetters } from "../../lib/backlogs";
import { save, topicsCsv } from "../../lib/csv";
import { chips, connections, matching, worst } from "../../lib/find";
import { choose, usePreferences } from "../../lib/preferences";
import { useAddress } from "../../lib/useAddress";
import { unfinished } from "../../lib/lastKnown";
import { lettersKnown } from "../../lib/letters";
import { useFormat } from "../../lib/useFormat";
import { Actions } from "../../manage/Actions";
import { acts, useDesk } from "../../manage/desk";
import { PhaseNote, PhaseTag } from "../../manage/Phase";
import { Strip } from "../../manage/Strip";
import { Count, Unseen, usePhrase } from "../../parts/Count";
import { inTableOrder, Table, type Column } from "../../parts/Table";
import { Time } from "../../parts/Time";
import { Title } from "../../parts/Title";
import { useSay } from "../../text/text";
import { Connections } from "./Connections";
import { Finder } from "./Finder";
import { HomeTag, TroubledHomes } from "./Home";
import { LimitTag } from "./Limits";
import { ChannelLink, useLinks } from "./links";
import { NextTick } from "./NextTick";

const USUAL_ORDER = "-waiting";

function worstDepth(topic: Topic) {
  const channel = worst(topic);
  return channel === null ? null : unfinished(channel);
}

const COLUMNS: Column<Topic>[] = [
  { key: "name", title: "topic", by: (t) => t.name, cell: (t) => <Name topic={t} /> },
  { key: "waiting", title: "waiting", tip: "waitingTip", number: true, by: (t) => (holdsLetters(t) ? null : t.waiting), cell: (t) => (holdsLetters(t) ? "–" : <Count value={t.waiting} of={t} />) },
  { key: "inFlight", title: "inFlight", tip: "inFlightTip", number: true, from: "medium", by: (t) => t.in_flight, cell: (t) => <Count value={t.in_flight} of={t} /> },
  { key: "deferred", title: "deferred", tip: "deferredTip", number: true, from: "medium", by: (t) => t.deferred, cell: (t) => <Count value={t.deferred} of={t} /> },
  { key: "total", title: "total", tip: "totalTip", number: true, from: "widest", by: (t) => (holdsLetters(t) ? null : unfinished(t)), cell: (t) => (holdsLetters(t) ? "–" : <Count value={t.depth} of={t} />) },
  { key: "worst", title: "worst", tip: "worstTip", from: "laptop", number: true, by: worstDepth, cell: (t) => <Worst topic={t} /> },
  { key: "oldest", title: "oldest", tip: "oldestTip", number: true, smallestFirst: true, from: "medium", by: (t) => t.oldest_waiting_at_ms, cell: (t) => <Time at={t.oldest_waiting_at_ms} /> },
  { key: "published", title: "published", tip: "publishedTip", number: true, from: "medium", by: (t) => t.published_per_second, cell: (t) => <Published topic={t} /> },
  { key: "clients", title: "connected", tip: "topicConnectionsTip", number: true, from: "wide", by: connections, cell: (t) => <Connections of={t} /> },
  { key: "stored", title: "stored", tip: "storedTip", number: true, from: "wide", by: (t) => t.stored_messages, cell: (t) => <Count value={t.stored_messages} of={t} /> },
];
const WITH_ACTIONS: Column<Topic>[] = [...COLUMNS, { key: "actions", title: "actions", number: true, cell: (t) => <Actions topic={t} /> }];
const nameOf = (topic: Topic) => topic.name;

export function TopicList({ topics }: { topics: Topic[] }) {
  const say = useSay();
  const { query } = useAddress();
  const { starred } = usePreferences();
  const desk = useDesk();
  const { complete } = useSnapshot();
  // A letter shows at once; its rows follow in short tasks, which the next letter breaks off.
  const words = useDeferredValue(query.q ?? "");
  const only = useDeferredValue(query.only ?? "");
  const asked = `${words}|${only}`;
  const rows = useMemo(() => topics.filter(matching(words, chips(only), starred)), [topics, words, only, starred]);
  return (
    <>
      <Title title={say("topics")} />
      <Strip create={{ action: "create", topic: "", channel: null, ttl: null }} />
      <TroubledHomes />
      <Finder asked={asked} found={rows.length} all={topics.length}>
        <Button kind="ghost" size="md" renderIcon={Download} disabled={rows.length === 0} onClick={() => save("topics.csv", topicsCsv(inTableOrder(rows, COLUMNS, nameOf, query.sort, USUAL_ORDER)))}>
          {say("csv")}
        </Button>
      </Finder>
      <Table
        title={say("topics")}
        columns={acts(desk) ? WITH_ACTIONS : COLUMNS}
        rows={rows}
        id={nameOf}
        sort={USUAL_ORDER}
        question={asked}
        hold={desk.opened !== null}
        empty={say(topics.length > 0 ? "noMatch" : complete ? "noTopics" : "noneKnown")}
      />
    </>
  );
}

function Published({ topic }: { topic: Topic }) {
  const { rate } = useFormat();
  return <Count value={topic.published_per_second} of={topic} write={rate} />;
}

function Name({ topic }: { topic: Topic }) {
  const say = useSay();
  const links = useLinks();
  const { starred } = usePreferences();
  const on = starred.includes(topic.name);
  const paused = topic.channels.filter((c) => c.paused).map((c) => c.name);
  const label = say(on ? "unstar" : "star", { name: topic.name });
  return (
    <div className="table__name">
      <button
        type="button"
        className="star"
        aria-pressed={on}
        aria-label={label}
        title={label}
        onClick={() => choose({ starred: on ? starred.filter((s) => s !== topic.name) : [...starred, topic.name] })}
      >
        {on ? <StarFilled /> : <Star />}
      </button>
      <div>
        <a href={links.topic(topic.name)}>{topic.name}</a> {topic.paused && <Tag size="sm">{say("paused")}</Tag>} <HomeTag topic={topic} /> <PhaseTag of={topic} />
        {paused.length > 0 && <small className="unseen">{say("channelsPaused", { names: paused.join(", ") })}</small>}
        {topic.declared?.schedule !== undefined && (
          <small className="unseen">
            {say("nextTick")} <NextTick topic={topic} />
          </small>
        )}
        {holdsLetters(topic) && <LetterCount topic={topic} />}
        <PhaseNote of={topic} />
        <Unseen missing={topic.missing} />
      </div>
    </div>
  );
}

function LetterCount({ topic }: { topic: Topic }) {
  const say = useSay();
  const phrase = usePhrase(topic.missing === null);
  return <small className="unseen">{phrase("deadLettersOf", lettersKnown(topic)) ?? say("deadLettersUnknown")}</small>;
}

function Worst({ topic }: { topic: Topic }) {
  const channel = worst(topic);
  if (channel === null) return "–";
  return (
    <>
      <ChannelLink topic={topic.name} channel={channel.name} />{" "}
      <small>
        <Count value={channel.depth} of={channel} />
      </small>{" "}
      <LimitTag channel={channel} />
    </>
  );
}
