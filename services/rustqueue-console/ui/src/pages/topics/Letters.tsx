import { useSnapshot } from "../../data/cluster";
import type { FailedPage } from "../../data/failedJobs";
import type { Channel, Topic } from "../../data/snapshot";
import { lettersCommand, lettersKnown, lettersOf } from "../../lib/letters";
import { useFormat } from "../../lib/useFormat";
import { useDesk } from "../../manage/desk";
import { Command } from "../../parts/Command";
import { useFigure } from "../../parts/Count";
import { Panel } from "../../parts/Panel";
import { Time } from "../../parts/Time";
import { Sentence } from "../../parts/Words";
import { useSay } from "../../text/text";
import { useLinks } from "./links";

interface Props {
  topic: string;
  channel: Channel;
  topics: Topic[];
  /** The list of failed jobs on the same page. It is newer than the snapshot, so its count applies. */
  listed?: FailedPage | null;
}

/** How many dead letters a Channel has, as text. Null if it has never had any. */
export function useLetterCount({ channel, topics, listed = null }: Omit<Props, "topic">): { text: string; any: boolean; isKnown: boolean } | null {
  const { count } = useFormat();
  const letters = lettersOf(channel, topics);
  const complete = listed === null ? letters?.missing === null : listed.missing_brokers.length === 0;
  const figure = useFigure(complete);
  const value = listed?.total ?? (letters === undefined ? 0 : lettersKnown(letters));
  return letters === undefined && value === 0 ? null : { text: figure(value, count), any: value > 0, isKnown: complete || value > 0 };
}

/** The count of a Channel's dead letters, which leads to their list. A Console without that list leads to their Topic. */
export function LettersLink({ topic, ...of }: Props) {
  const say = useSay();
  const links = useLinks();
  const isListed = useDesk().status?.dead_letters === true;
  const letters = useLetterCount(of);
  if (letters === null) return null;
  return (
    <small>
      <a href={isListed ? links.failedJobs(topic, of.channel.name) : links.topic(of.channel.dead_letter_topic)}>{letters.isKnown ? say("deadLettersOf", { count: letters.text }) : say("deadLettersUnknown")}</a>
    </small>
  );
}

/** On the page of a dead-letter Topic: where its letters are listed. */
export function LettersOrigin({ letters, topics }: { letters: Topic; topics: Topic[] }) {
  const say = useSay();
  const links = useLinks();
  const origins = topics.flatMap((topic) => topic.channels.filter((c) => c.dead_letter_topic === letters.name).map((c) => [topic.name, c.name] as const));
  return (
    <div className="advice">
      {origins.map(([topic, channel]) => (
        <p key={`${topic}/${channel}`}>
          <a href={links.failedJobs(topic, channel)}>{say("failedOf", { name: `${topic}/${channel}` })}</a>
        </p>
      ))}
      <SwitchedOff />
    </div>
  );
}

/** While the Console does not list failed jobs, this says how to turn that on. */
export function SwitchedOff() {
  const say = useSay();
  const { cluster } = useSnapshot();
  const { letters, status } = useDesk();
  if (letters !== "absent" || status?.foreign !== undefined) return null;
  return (
    <p>
      <Sentence text={say(cluster.namespace === "" ? "failedOff" : "failedOffInChart")} />
    </p>
  );
}

/** How to look at them and how to send them back, from a terminal. */
export function Letters({ topic, channel, topics, listed = null }: Props) {
  const say = useSay();
  const { cluster } = useSnapshot();
  const letters = lettersOf(channel, topics);
  if (letters === undefined) return null;
  return (
    <Panel title={say("letters")}>
      <p>
        {say("lettersAbout", { name: letters.name })} <LettersLink topic={topic} channel={channel} topics={topics} listed={listed} />
        {listed === null && letters.oldest_unfinished_at_ms !== null && (
          <small>
            {" · "}
            {say("oldest")} <Time at={letters.oldest_unfinished_at_ms} />
          </small>
        )}
      </p>
      <SwitchedOff />
      <Command about={say("lettersWatch")} line={lettersCommand("list", topic, channel.name, letters, cluster.ctl_flags)} />
      <Command about={say("lettersSend", { name: channel.name })} line={lettersCommand("redrive", topic, channel.name, letters, cluster.ctl_flags)} />
    </Panel>
  );
}
