import { useSnapshot } from "../data/cluster";
import type { Channel, Topic } from "../data/snapshot";
import { format } from "../lib/address";
import { useFormat } from "../lib/useFormat";
import { Anomalies } from "../parts/Anomalies";
import { Count } from "../parts/Count";
import { Outlook } from "../parts/Outlook";
import { Panel } from "../parts/Panel";
import { State } from "../parts/State";
import { Tile, Tiles } from "../parts/Tile";
import { Time } from "../parts/Time";
import { Title } from "../parts/Title";
import { Trend } from "../parts/Trend";
import { useSay } from "../text/text";
import { Current } from "./Operations";
import { ChannelLink } from "./topics/links";

export function Overview() {
  const say = useSay();
  const { count, short, rate, bytes, percent, duration } = useFormat();
  const { summary, storage, cluster, history, anomalies, current_operation: current, complete, topics, missing_topics } = useSnapshot();
  // As in the list of backlogs, what silent Brokers last reported still counts.
  const waiting = [...topics, ...missing_topics].reduce((total, topic) => total + (topic.missing?.waiting ?? 0), summary.waiting);
  const sum = (value: number) => (complete ? short(value) : say("atLeast", { value: short(value) }));
  const window = duration(summary.window_seconds);
  return (
    <>
      <Title title={say("overview")}>
        <State word={cluster.phase} />
      </Title>
      <Tiles>
        <Tile label={say("waiting")} value={sum(waiting)} exact={count(waiting)} sub={say("storedSub", { count: count(summary.stored_messages) })} />
        <Tile label={say("inFlight")} value={sum(summary.in_flight)} exact={count(summary.in_flight)} sub={say("deferredSub", { count: count(summary.deferred) })} />
        <Tile label={say("published")} value={rate(summary.publish_per_second)} sub={`${bytes(summary.publish_bytes_per_second)}/s`} />
        <Tile label={say("finished")} value={rate(summary.finish_per_second)} sub={say("deliveredSub", { rate: rate(summary.deliver_per_second) })} />
        <Tile label={say("retries", { time: window })} value={short(summary.retries_in_window)} exact={count(summary.retries_in_window)} sub={say("sinceStartSub", { count: count(summary.retry_total) })} />
        <Tile label={say("deadLetters", { time: window })} value={short(summary.dead_letters_in_window)} exact={count(summary.dead_letters_in_window)} sub={say("sinceStartSub", { count: count(summary.dead_letter_total) })} />
        <Tile label={say("disk")} value={percent(storage.used_percent)} sub={say("diskFree", { value: bytes(storage.available_bytes) })} alarm={storage.pressure_brokers.length > 0} />
        <Tile label={say("brokersReady")} value={`${cluster.ready_brokers} / ${cluster.desired_brokers}`} sub={say("connections", { count: count(summary.connections) })} alarm={cluster.ready_brokers < cluster.desired_brokers} />
      </Tiles>
      <div className="columns">
        <Panel title={say("deepest")}>
          <Deepest />
        </Panel>
        <Panel title={say("anomalies")}>
          {anomalies.length === 0 ? <p className="empty">{say("noAnomaly")}</p> : <Anomalies of={anomalies} />}
        </Panel>
        <Trend title={say("backlog")} history={history} series={[[say("waiting"), "waiting"]]} write={short} />
        <Trend
          title={say("messages")}
          history={history}
          series={[
            [say("published"), "publish_per_second"],
            [say("finished"), "finish_per_second"],
          ]}
          write={rate}
        />
      </div>
      {current !== null && (
        <Panel title={say("current")}>
          <Current operation={current} />
        </Panel>
      )}
    </>
  );
}

interface Backlog {
  topic: Topic;
  channel: Channel | null;
  of: Topic | Channel;
}

function Deepest() {
  const say = useSay();
  const { topics, missing_topics } = useSnapshot();
  // The messages that wait for a Topic's first Channel are a backlog too.
  const backlogs = [...topics, ...missing_topics].flatMap((topic): Backlog[] =>
    topic.channels.length === 0 ? [{ topic, channel: null, of: topic }] : topic.channels.map((channel) => ({ topic, channel, of: channel })),
  );
  const waits = ({ of }: Backlog) => of.waiting + (of.missing?.waiting ?? 0);
  const five = backlogs
    .filter((backlog) => waits(backlog) > 0)
    .sort((a, b) => waits(b) - waits(a))
    .slice(0, 5);
  if (five.length === 0) return <p className="empty">{say("noBacklog")}</p>;
  return (
    <ol className="deepest">
      {five.map(({ topic, channel, of }) => (
        <li key={`${topic.name} ${channel?.name ?? ""}`}>
          {channel === null ? <a href={format("topics", { topic: topic.name })}>{topic.name}</a> : <ChannelLink topic={topic.name} channel={channel.name} full />}
          <strong>
            <Count value={of.waiting} missing={of.missing} of="waiting" />
          </strong>
          <small>
            {(topic.paused || of.paused) && `${say("paused")} · `}
            {channel === null ? say("noChannel") : <Outlook of={channel} />}
            {of.oldest_unfinished_at_ms !== null && (
              <>
                {` · ${say("oldest")} `}
                <Time at={of.oldest_unfinished_at_ms} />
              </>
            )}
          </small>
        </li>
      ))}
    </ol>
  );
}
