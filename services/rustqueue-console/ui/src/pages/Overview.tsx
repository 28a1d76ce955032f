import { useMemo } from "react";
import { useSnapshot } from "../data/cluster";
import { format } from "../lib/address";
import { backlogs, lastKnownBacklogs, waitingInCluster, type Backlog } from "../lib/backlogs";
import { unfinished } from "../lib/lastKnown";
import { useFormat } from "../lib/useFormat";
import { Anomalies } from "../parts/Anomalies";
import { Count, useFigure, usePhrase } from "../parts/Count";
import { Outlook } from "../parts/Outlook";
import { Panel } from "../parts/Panel";
import { State } from "../parts/State";
import { Tile, Tiles } from "../parts/Tile";
import { Time } from "../parts/Time";
import { Title } from "../parts/Title";
import { Trend } from "../parts/Trend";
import { useSay } from "../text/text";
import { Current } from "./Operations";
import { LimitTag } from "./topics/Limits";
import { ChannelLink } from "./topics/links";

export function Overview() {
  const say = useSay();
  const { count, short, rate, bytes, percent, duration } = useFormat();
  const { summary, storage, cluster, history, anomalies, current_operation: current, complete } = useSnapshot();
  const phrase = usePhrase(complete);
  const figure = useFigure(complete);
  const rateFigure = useFigure(complete && !summary.rates_partial);
  const ratePhrase = usePhrase(complete && !summary.rates_partial);
  // A Broker that restarts counts from 0 again, and a total below its own part would only confuse.
  const sinceStart = (total: number, recent: number) => (total < recent ? null : phrase("sinceStartSub", total));
  const backlog = useMemo(() => history.map((sample) => ({ ...sample, waiting: waitingInCluster(sample) })), [history]);
  const waiting = waitingInCluster(summary);
  const window = duration(summary.window_seconds);
  const recentLetters = (complete || summary.dead_letters_in_window > 0) && say("lettersSub", { recent: figure(summary.dead_letters_in_window, count), time: window });
  return (
    <>
      <Title title={say("overview")}>
        <State word={cluster.phase} />
      </Title>
      <Tiles>
        <Tile label={say("waiting")} value={figure(waiting, short)} exact={figure(waiting, count)} sub={phrase("storedSub", summary.stored_messages)} />
        <Tile label={say("inFlight")} value={figure(summary.in_flight, short)} exact={figure(summary.in_flight, count)} sub={phrase("deferredSub", summary.deferred)} />
        <Tile label={say("published")} value={rateFigure(summary.publish_per_second, rate)} sub={rateFigure(summary.publish_bytes_per_second, (value) => `${bytes(value)}/s`)} />
        <Tile label={say("finished")} value={rateFigure(summary.finish_per_second, rate)} sub={ratePhrase("deliveredSub", summary.deliver_per_second, rate)} />
        <Tile label={say("retries", { time: window })} value={figure(summary.retries_in_window, short)} exact={figure(summary.retries_in_window, count)} sub={sinceStart(summary.retry_total, summary.retries_in_window)} />
        <Tile
          label={say("letters")}
          value={figure(summary.dead_letters, short)}
          exact={figure(summary.dead_letters, count)}
          sub={[recentLetters, sinceStart(summary.dead_letter_total, summary.dead_letters_in_window)].filter(Boolean).join(" · ")}
        />
        <Tile label={say("disk")} value={storage.used_percent === null ? say("state_unknown") : percent(storage.used_percent)} sub={phrase("diskFree", storage.available_bytes, bytes)} alarm={storage.pressure_brokers.length > 0} />
        <Tile label={say("brokersReady")} value={`${cluster.ready_brokers} / ${cluster.desired_brokers}`} sub={phrase("connections", summary.connections)} alarm={cluster.ready_brokers < cluster.desired_brokers} />
      </Tiles>
      <div className="columns">
        <Panel title={say("deepest")}>
          <Deepest />
          <LastKnown />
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
          <span>
            <Name topic={topic} channel={channel} /> {channel !== null && <LimitTag channel={channel} />}
          </span>
          <strong>
            <Count value={of.depth} of={of} />
          </strong>
          <small>
            {(topic.paused || of.paused) && `${say("paused")} · `}
            {say("waiting")} <Count value={of.waiting} of={of} />
            {channel === null ? ` · ${say("noChannel")}` : channel.missing === null && <> · <Outlook of={channel} /></>}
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

/** They may have been finished since, so they don't compete with the backlogs that are known. */
function LastKnown() {
  const say = useSay();
  const { count } = useFormat();
  const { topics, missing_topics } = useSnapshot();
  const three = lastKnownBacklogs([...topics, ...missing_topics]).slice(0, 3);
  if (three.length === 0) return null;
  return (
    <>
      <h3>{say("lastKnownBacklogs")}</h3>
      <ol className="deepest">
        {three.map(({ topic, channel, of: { missing } }) => (
          <li key={`${topic.name} ${channel?.name ?? ""}`}>
            <Name topic={topic} channel={channel} />
            <span>{missing !== null && count(unfinished(missing))}</span>
            <small>
              {say("lastCounted")} <Time at={missing?.counted_at_ms} withAge />
            </small>
          </li>
        ))}
      </ol>
    </>
  );
}

function Name({ topic, channel }: Omit<Backlog, "of">) {
  return channel === null ? <a href={format("topics", { topic: topic.name })}>{topic.name}</a> : <ChannelLink topic={topic.name} channel={channel.name} full />;
}
