import { useSnapshot } from "../../data/cluster";
import type { Channel, Topic } from "../../data/snapshot";
import { lettersCommand, lettersLeft, lettersOf } from "../../lib/letters";
import { useFormat } from "../../lib/useFormat";
import { Command } from "../../parts/Command";
import { Panel } from "../../parts/Panel";
import { Time } from "../../parts/Time";
import { useSay } from "../../text/text";
import { useLinks } from "./links";

interface Props {
  channel: Channel;
  topics: Topic[];
}

/** What this Channel gave up on is in a Topic of its own. */
export function LettersLink({ channel, topics }: Props) {
  const say = useSay();
  const links = useLinks();
  const { count } = useFormat();
  const letters = lettersOf(channel, topics);
  if (letters === undefined) return null;
  return (
    <small>
      <a href={links.topic(letters.name)}>{say("deadLettersOf", { count: count(lettersLeft(letters)) })}</a>
    </small>
  );
}

/** How to look at them and how to send them back, from a terminal. */
export function Letters({ topic, channel, topics }: Props & { topic: string }) {
  const say = useSay();
  const { cluster } = useSnapshot();
  const letters = lettersOf(channel, topics);
  if (letters === undefined) return null;
  return (
    <Panel title={say("letters")}>
      <p>
        {say("lettersAbout", { name: letters.name })} <LettersLink channel={channel} topics={topics} />
        {letters.oldest_unfinished_at_ms !== null && (
          <small>
            {" · "}
            {say("oldest")} <Time at={letters.oldest_unfinished_at_ms} />
          </small>
        )}
      </p>
      <Command about={say("lettersWatch")} line={lettersCommand("list", topic, channel.name, letters, cluster.ctl_flags)} />
      <Command about={say("lettersSend", { name: channel.name })} line={lettersCommand("redrive", topic, channel.name, letters, cluster.ctl_flags)} />
    </Panel>
  );
}
