import type { Channel, Declared, Topic } from "../../data/snapshot";
import { useFormat } from "../../lib/useFormat";
import { Meter } from "../../parts/Meter";
import { Facts, Panel } from "../../parts/Panel";
import { Time } from "../../parts/Time";
import { useSay } from "../../text/text";
import { HomeName } from "./Home";
import { LastTick } from "./LastTick";
import { NextTick } from "./NextTick";

/** The settings that the topics file gives a Topic, the use of its limit, and how far back a rewind can go. */
export function Declaration({ topic, declared }: { topic: Topic; declared: Declared }) {
  const say = useSay();
  const { count, bytes, duration } = useFormat();
  const { last_tick_id: tick, skipped_ticks: skipped = 0 } = declared;
  const limited = declared.max_backlog_bytes > 0;
  const percent = limited ? (100 * declared.backlog_bytes) / declared.max_backlog_bytes : 0;
  const used = (
    <>
      <Meter percent={percent} alarm={percent >= 80} />
      <div>{say("usedOn", { bytes: bytes(declared.backlog_bytes), broker: topic.fullest_owner ?? "" })}</div>
    </>
  );
  const byChannel = (value: (channel: Channel) => string | undefined) => topic.channels.flatMap((c) => (value(c) === undefined ? [] : [`${c.name}: ${value(c) ?? ""}`])).join(", ");
  const most = (limit: number | undefined) => (limit === undefined ? undefined : limit === 0 ? say("unlimited") : count(limit));
  const taken = (seconds: number) => (seconds === 0 ? say("takenUntilFinished") : say("takenAtLeast", { time: duration(seconds) }));
  return (
    <Panel title={say("declaredBy", { entry: declared.entry })}>
      <Facts
        of={[
          [say("declaredIn"), declared.sources?.join(", ")],
          [say("home"), declared.home === undefined ? null : <HomeName key="home" id={declared.home} />],
          [say("schedule"), declared.schedule === undefined ? null : <kbd key="schedule">{declared.schedule}</kbd>],
          [say("timeZone"), declared.schedule === undefined ? null : (declared.time_zone ?? "UTC")],
          [say("nextTick"), declared.schedule === undefined ? null : <NextTick key="tick" topic={topic} />],
          [say("lastTick"), declared.schedule === undefined ? null : tick === undefined ? say("noTickYet") : <LastTick key={`${topic.name} ${tick}`} topic={topic.name} id={tick} at={declared.last_tick_at_ms} />],
          [say("skippedTicks"), skipped === 0 ? null : <>{say("skippedTicksAre", { count: count(skipped) })} <Time at={declared.last_skipped_at_ms} /></>],
          [say("uniqueIds"), declared.unique_seconds === undefined ? null : taken(declared.unique_seconds)],
          [say("channelRate"), byChannel((c) => c.rate)],
          [say("maxRunning"), byChannel((c) => most(c.max_running))],
          [say("maxRunningPerKey"), byChannel((c) => most(c.max_running_per_key))],
          [say("ratePerKey"), byChannel((c) => c.rate_per_key)],
          [say("waitingForKey"), byChannel((c) => (c.waiting_for_key === undefined ? undefined : count(c.waiting_for_key)))],
          [say("sizeLimit"), limited ? say(declared.drop_oldest ? "limitDrops" : "limitRefuses", { bytes: bytes(declared.max_backlog_bytes) }) : say("unlimited")],
          [say("limitUse"), limited ? used : null],
          [say("limitRefused"), declared.refused_publishes > 0 ? count(declared.refused_publishes) : null],
          [say("limitDropped"), declared.dropped_messages > 0 ? count(declared.dropped_messages) : null],
          [say("maxDeliveries"), byChannel((c) => most(c.max_deliveries))],
          [say("longestLease"), declared.max_lease_seconds === undefined ? null : duration(declared.max_lease_seconds)],
          [say("keepsFinished"), declared.keep_finished_seconds > 0 ? duration(declared.keep_finished_seconds) : null],
          [say("rewindReaches"), <Time key="rewind" at={declared.rewindable_since_ms} />],
        ]}
      />
    </Panel>
  );
}
