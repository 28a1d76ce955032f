import { useMemo } from "react";
import { useSnapshot } from "../data/cluster";
import { format } from "../lib/address";
import { backlogs, waitingInCluster, waitingInSample } from "../lib/backlogs";
import { useFormat } from "../lib/useFormat";
import { Anomalies } from "../parts/Anomalies";
import { Count, useFigure, useSum } from "../parts/Count";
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
  const { summary, storage, cluster, history, anomalies, current_operation: current, complete } = useSnapshot();
  const sum = useSum(complete);
  const figure = useFigure(complete);
  const backlog = useMemo(() => history.map((sample) => ({ ...sample, waiting: waitingInSample(sample) })), [history]);
  const waiting = waitingInCluster(summary);
  const window = duration(summary.window_seconds);
  return (
    <>
      <Title title={say("overview")}>
        <State word={cluster.phase} />
      </Title>
      <Tiles>
        <Tile label={say("waiting")} value={sum(waiting, "waiting", short)} exact={sum(waiting, "waiting", count)} sub={say("storedSub", { count: sum(summary, "stored_messages", count) })} />
        <Tile label={say("inFlight")} value={sum(summary, "in_flight", short)} exact={sum(summary, "in_flight", count)} sub={say("deferredSub", { count: sum(summary, "deferred", count) })} />
        <Tile label={say("published")} value={figure(summary.publish_per_second, rate)} sub={figure(summary.publish_bytes_per_second, (value) => `${bytes(value)}/s`)} />
        <Tile label={say("finished")} value={figure(summary.finish_per_second, rate)} sub={say("deliveredSub", { rate: figure(summary.deliver_per_second, rate) })} />
        <Tile label={say("retries", { time: window })} value={figure(summary.retries_in_window, short)} exact={figure(summary.retries_in_window, count)} sub={say("sinceStartSub", { count: sum(summary, "retry_total", count) })} />
        <Tile
          label={say("letters")}
          value={sum(summary, "dead_letters", short)}
          exact={sum(summary, "dead_letters", count)}
          sub={say("lettersSub", { recent: figure(summary.dead_letters_in_window, count), time: window, count: sum(summary, "dead_letter_total", count) })}
        />
        <Tile label={say("disk")} value={storage.used_percent === null ? say("state_unknown") : percent(storage.used_percent)} sub={say("diskFree", { value: figure(storage.available_bytes, bytes) })} alarm={storage.pressure_brokers.length > 0} />
        <Tile label={say("brokersReady")} value={`${cluster.ready_brokers} / ${cluster.desired_brokers}`} sub={say("connections", { count: figure(summary.connections, count) })} alarm={cluster.ready_brokers < cluster.desired_brokers} />
      </Tiles>
      <div className="columns">
        <Panel title={say("deepest")}>
          <Deepest />
        </Panel>
        <Panel title={say("anomalies")}>
          {anomalies.length === 0 ? <p className="empty">{say("noAnomaly")}</p> : <Anomalies of={anomalies} />}
        </Panel>
        <Trend title={say("backlog")} history={backlog} series={[[say("waiting"), "waiting"]]} write={short} />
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

function Deepest() {
  const say = useSay();
  const { topics, missing_topics, complete } = useSnapshot();
  const five = backlogs([...topics, ...missing_topics]).slice(0, 5);
  if (five.length === 0) return <p className="empty">{say(complete ? "noBacklog" : "noneKnown")}</p>;
  return (
    <ol className="deepest">
      {five.map(({ topic, channel, of }) => (
        <li key={`${topic.name} ${channel?.name ?? ""}`}>
          {channel === null ? <a href={format("topics", { topic: topic.name })}>{topic.name}</a> : <ChannelLink topic={topic.name} channel={channel.name} full />}
          <strong>
            <Count value={of.depth} missing={of.missing} of="unfinished" />
          </strong>
          <small>
            {(topic.paused || of.paused) && `${say("paused")} · `}
            {say("waiting")} <Count value={of.waiting} missing={of.missing} of="waiting" />
            {" · "}
            {channel === null ? say("noChannel") : <Outlook of={channel} />}
            {of.oldest_waiting_at_ms !== null && (
              <>
                {` · ${say("oldest")} `}
                <Time at={of.oldest_waiting_at_ms} />
              </>
            )}
          </small>
        </li>
      ))}
    </ol>
  );
}
