import { InlineNotification, Tag } from "@carbon/react";
import { useEffect, useRef, useState } from "react";
import type { Client, Clients, Owner } from "../../data/clients";
import { useSnapshot } from "../../data/cluster";
import type { FailedPage } from "../../data/failedJobs";
import type { Channel, Topic } from "../../data/snapshot";
import { usePoller } from "../../data/usePoller";
import { watch, type Watched } from "../../lib/channelHistory";
import { beside } from "../../lib/diagnoses";
import { visible } from "../../lib/format";
import { stillMissing, withoutStrangers } from "../../lib/lastKnown";
import { useFormat } from "../../lib/useFormat";
import { Actions } from "../../manage/Actions";
import { useDesk } from "../../manage/desk";
import { PhaseNote, PhaseTag } from "../../manage/Phase";
import { Strip } from "../../manage/Strip";
import { Advice, Anomalies } from "../../parts/Anomalies";
import { Unseen, useFigure, usePhrase } from "../../parts/Count";
import { Outlook } from "../../parts/Outlook";
import { Table, type Column } from "../../parts/Table";
import { Tile, Tiles } from "../../parts/Tile";
import { Time } from "../../parts/Time";
import { Title } from "../../parts/Title";
import { Address, Reported, Sentence } from "../../parts/Words";
import { known, useSay } from "../../text/text";
import { BlockedCount } from "./blocked/BlockedCount";
import { BlockedKeys } from "./blocked/BlockedKeys";
import { ChannelTrends } from "./ChannelTrends";
import { FailedJobs } from "./failed/FailedJobs";
import { HomeNote, HomeTag } from "./Home";
import { HttpWorkers } from "./HttpWorkers";
import { Letters, LettersLink, useLetterCount } from "./Letters";
import { Limits } from "./Limits";
import { useLinks } from "./links";

/** Who holds the messages of a Channel, and why nothing flows; live from its Brokers. */
export function ChannelPage({ topic, channel, topics }: { topic: Topic; channel: Channel; topics: Topic[] }) {
  const say = useSay();
  const links = useLinks();
  const desk = useDesk();
  const listsFailedJobs = desk.status?.dead_letters === true;
  const { count, short, duration, jobTime } = useFormat();
  const address = `api/v1/clients?topic=${encodeURIComponent(topic.name)}&channel=${encodeURIComponent(channel.name)}`;
  const latest = useRef(channel);
  useEffect(() => {
    latest.current = channel;
  }, [channel]);
  const { data: live, error, refresh } = usePoller<Watched>(
    () => address,
    (answer, before) => watch(withoutStrangers(answer as Clients, latest.current), before),
  );
  const counts = live === null ? channel : { ...live, missing: stillMissing(channel.missing, live.owners) };
  const complete = live?.complete !== false && counts.missing === null;
  const phrase = usePhrase(complete);
  const figure = useFigure(complete);
  const workerFigure = useFigure(complete && live?.http.exact === true);
  const [listed, setListed] = useState<FailedPage | null>(null);
  const letters = useLetterCount({ channel, topics, listed });
  const ofOwner = (owner: Owner, value: number) => (owner.error === null ? count(value) : say("state_unknown"));
  const shownBelow = listsFailedJobs ? ["dead_letters", "key_blocked"] : ["dead_letters"];
  const anomalies = useSnapshot().anomalies.filter((a) => a.topic === topic.name && (a.channel ?? channel.name) === channel.name && !shownBelow.includes(a.code));
  const { advised, others } = beside(live?.why ?? null, anomalies);
  const clients: Column<Client>[] = [
    { key: "client", title: "client", by: (c) => c.client_id, cell: (c) => visible(c.client_id || c.hostname) || <Address of={c.remote_address} /> },
    { key: "inFlight", title: "inFlight", tip: "inFlightTip", number: true, by: (c) => c.in_flight, cell: (c) => count(c.in_flight) },
    { key: "ready", title: "ready", tip: "readyTip", number: true, by: (c) => c.ready_count, cell: (c) => count(c.ready_count) },
    { key: "held", title: "heldFor", tip: "heldForTip", number: true, from: "medium", by: (c) => c.unanswered_seconds, cell: (c) => (c.unanswered_seconds === 0 ? "–" : duration(c.unanswered_seconds)) },
    { key: "last", title: "lastFinish", number: true, from: "medium", by: (c) => c.last_finish_at_ms, cell: (c) => (c.finish_count === 0 ? say("never") : <Time at={c.last_finish_at_ms} />) },
    { key: "finished", title: "finished", number: true, from: "wide", by: (c) => c.finish_count, cell: (c) => count(c.finish_count) },
    { key: "again", title: "requeued", number: true, from: "wide", by: (c) => c.requeue_count, cell: (c) => count(c.requeue_count) },
    { key: "address", title: "address", from: "medium", by: (c) => c.remote_address, cell: (c) => <Address of={c.remote_address} /> },
    { key: "agent", title: "agent", from: "wide", by: (c) => c.user_agent, cell: (c) => visible(c.user_agent) },
    { key: "broker", title: "broker", from: "wide", by: (c) => c.broker, cell: (c) => <Address of={c.broker} /> },
    { key: "since", title: "since", number: true, from: "wide", by: (c) => c.connected_at_ms, cell: (c) => <Time at={c.connected_at_ms} /> },
  ];
  const hasWorkers = live !== null && (live.http.count > 0 || live.http.workers.length > 0);
  const usual = live?.job_ms ?? channel.job_ms;
  const workers: Column<Owner> = { key: "workers", title: "httpWorkers", number: true, from: "medium", by: (o) => o.http_workers, cell: (o) => ofOwner(o, o.http_workers) };
  const owners: Column<Owner>[] = [
    { key: "broker", title: "broker", by: (o) => o.broker, cell: (o) => <Whose owner={o} /> },
    { key: "waiting", title: "waiting", number: true, by: (o) => o.waiting, cell: (o) => ofOwner(o, o.waiting) },
    { key: "inFlight", title: "inFlight", number: true, from: "medium", by: (o) => o.in_flight, cell: (o) => ofOwner(o, o.in_flight) },
    { key: "deferred", title: "deferred", number: true, from: "medium", by: (o) => o.deferred, cell: (o) => ofOwner(o, o.deferred) },
    { key: "clients", title: "connected", number: true, by: (o) => o.connections, cell: (o) => ofOwner(o, o.connections) },
    ...(hasWorkers ? [workers] : []),
  ];
  const held = live === null || live.connections === live.clients.length ? "" : ` ${say("ofConnections", { count: count(live.connections) })}`;
  const failures = live?.owners.reduce((all, owner) => all + (owner.outcomes?.dead_letters ?? 0), 0) ?? 0;
  const lettersLink = <LettersLink topic={topic.name} channel={channel} topics={topics} listed={listed} />;
  return (
    <>
      <Title
        named
        title={channel.name}
        path={[
          [say("topics"), links.list()],
          [topic.name, links.topic(topic.name)],
        ]}
        actions={<Actions topic={topic} channel={channel} />}
      >
        {(channel.paused || topic.paused) && <Tag>{say(channel.paused ? "paused" : "topicPaused")}</Tag>}
        {channel.ephemeral && <Tag>{say("ephemeral")}</Tag>} <HomeTag topic={topic} /> <PhaseTag of={channel} />
      </Title>
      <PhaseNote of={channel} />
      {(desk.access !== "absent" || !listsFailedJobs) && <Strip />}
      <HomeNote topic={topic} />
      <Unseen missing={counts.missing} />
      {error !== null && (
        <InlineNotification kind="warning" lowContrast hideCloseButton statusIconDescription={say("attention")} title={say("noClients")}>
          <Reported text={error} />
        </InlineNotification>
      )}
      {live !== null && <Why live={live} letters={letters?.any === true ? letters.text : null} />}
      {advised.map((anomaly) => (
        <div className="advice" key={anomaly.code}>
          <Advice anomaly={anomaly} />
        </div>
      ))}
      {others.length > 0 && (live !== null || error !== null) && <Anomalies of={others} why={live?.why} brief />}
      <Tiles>
        <Tile label={say("waiting")} value={figure(counts.waiting, short)} exact={figure(counts.waiting, count)} sub={complete && <Outlook of={channel} />} />
        <Tile label={say("inFlight")} value={figure(counts.in_flight, short)} exact={figure(counts.in_flight, count)} sub={<>{phrase("deferredSub", counts.deferred)} {usual !== undefined && <small className="unseen">{say("jobTimeSub", { usual: jobTime(usual) })}</small>}</>} />
        <Tile label={say("oldest")} value={age(live?.waiting === 0 ? null : channel.oldest_waiting_at_ms, live?.collected_at_ms, duration)} sub={complete && say("redeliveredSub", { timeouts: count(channel.timeout_count), requeues: count(channel.requeue_count) })} />
        {hasWorkers ? (
          <Tile label={say("httpWorkers")} value={workerFigure(live.http.count, short)} sub={<>{live.connections > 0 && say("httpWorkersSub", { count: count(live.connections) })} {lettersLink}</>} />
        ) : (
          <Tile label={say("connected")} value={live === null ? "–" : figure(live.connections, short)} sub={lettersLink} />
        )}
      </Tiles>
      {listsFailedJobs && channel.max_running_per_key !== undefined && <BlockedKeys topic={topic.name} channel={channel.name} onChanged={refresh} />}
      {desk.letters === "absent" && <BlockedCount topic={topic.name} channel={channel} />}
      {listsFailedJobs && <FailedJobs topic={topic.name} channel={channel.name} failures={failures} onPage={setListed} onChanged={refresh} />}
      {live !== null && (
        <>
          {hasWorkers && <HttpWorkers live={live} />}
          {live.clients.length > 0 && <Table title={say("connectionList") + held} columns={clients} rows={live.clients} id={(c) => `${c.broker} ${c.remote_address} ${c.client_id}`} sort="-inFlight" empty={say("none")} />}
          <ChannelTrends of={live} />
          <Table title={say("brokers")} columns={owners} rows={live.owners} id={(o) => o.broker} sort="-waiting" empty={say("noBrokers")} />
        </>
      )}
      <Limits channel={channel} />
      <Letters topic={topic.name} channel={channel} topics={topics} listed={listed} />
    </>
  );
}

function Why({ live, letters }: { live: Clients; letters: string | null }) {
  const say = useSay();
  const { count, duration } = useFormat();
  const { anomalies } = useSnapshot();
  const stalled = live.owners.filter((owner) => owner.why !== "empty" && anomalies.some((a) => a.code === "storage_stalled" && a.subject === owner.broker));
  if (stalled.length > 0) return <p className="why">{say("why_stalled", { names: stalled.map((owner) => owner.broker).join(", ") })}</p>;
  const time = duration(Math.max(0, ...live.clients.map((c) => c.unanswered_seconds)));
  const why = live.why === "empty" && letters !== null ? "why_dead_letters" : `why_${live.why}`;
  const leftOut = live.owners.filter((owner) => owner.why === (live.why === "owner_unread" ? "no_clients" : "ready_zero"));
  const names = leftOut.map((owner) => owner.broker).join(", ");
  const text = say(known(why) ? why : "why_unknown", { count: letters ?? "", time, names, paused: count(live.paused_owners), owners: count(live.owners.length) });
  return <p className="why"><Sentence text={text} /></p>;
}

const age = (since: number | null, now: number | undefined, duration: (seconds: number) => string) =>
  since === null || now === undefined ? "–" : duration((now - since) / 1000);

function Whose({ owner }: { owner: Owner }) {
  const say = useSay();
  return (
    <>
      {owner.broker} {owner.paused && <Tag size="sm">{say("paused")}</Tag>}
      {owner.error !== null && <small className="unseen"><Reported text={owner.error} /></small>}
    </>
  );
}
