// A Topic with a home takes publishes only there, so it stops with that Broker.
import { Tag } from "@carbon/react";
import { useSnapshot } from "../../data/cluster";
import type { Home, Topic } from "../../data/snapshot";
import { format } from "../../lib/address";
import { useFormat } from "../../lib/useFormat";
import { useSay } from "../../text/text";

export function HomeTag({ topic }: { topic: Topic }) {
  const say = useSay();
  return topic.home_state !== undefined && <Tag size="sm" type="red">{say("takesNoPublishes")}</Tag>;
}

export function HomeNote({ topic }: { topic: Topic }) {
  const say = useSay();
  const id = topic.declared?.home;
  if (topic.home_state === undefined) return null;
  return (
    <p className="problem">
      {say(`home_${topic.home_state}`)} {id !== undefined && <HomeName id={id} />}
    </p>
  );
}

/** Its node ID, and the Broker that has it, if that is known. */
export function HomeName({ id }: { id: number }) {
  const say = useSay();
  const broker = useSnapshot().brokers.find((each) => each.node_id === id);
  const name = say("homeIs", { id: String(id) });
  return broker === undefined ? name : <a href={format("brokers", { broker: broker.name })}>{`${broker.name} (${name})`}</a>;
}

/** The names and patterns that the topics file gives this home. */
export function Entries({ of }: { of: Home }) {
  const say = useSay();
  const { count } = useFormat();
  const more = of.entry_count - of.entries.length;
  return more > 0 ? say("andMore", { names: of.entries.join(", "), count: count(more) }) : of.entries.join(", ");
}

/** It also names the Topics that no responding Broker has. */
export function TroubledHomes() {
  const say = useSay();
  return useSnapshot().homes.map(
    (home) =>
      home.state !== "ready" && (
        <p key={home.node_id} className="problem">
          <HomeName id={home.node_id} /> {say(`homeOf_${home.state}`)} <Entries of={home} />
        </p>
      ),
  );
}
