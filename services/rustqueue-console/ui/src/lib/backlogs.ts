// A backlog is the unfinished messages of a Channel that are due. Dead letters are neither a backlog nor waiting, although the API counts them so.
import type { Channel, Sample, Topic } from "../data/snapshot";
import { total, unfinished, type Counted } from "./lastKnown";

export interface Backlog {
  topic: Topic;
  channel: Channel | null;
  of: Topic | Channel;
}

export const holdsLetters = (topic: Topic) => topic.holds_dead_letters === true;

/** A delayed message waits for its time, and not for a consumer. */
const due = (of: Topic | Channel) => unfinished(of) - total(of, "deferred");

/** The deepest comes first. The messages that wait for a Topic's first Channel are a backlog too. */
export function backlogs(topics: readonly Topic[]): Backlog[] {
  return topics
    .filter((topic) => !holdsLetters(topic))
    .flatMap((topic): Backlog[] => (topic.channels.length === 0 ? [{ topic, channel: null, of: topic }] : topic.channels.map((channel) => ({ topic, channel, of: channel }))))
    .filter(({ of }) => due(of) > 0)
    .sort((a, b) => due(b.of) - due(a.of));
}

export const waitingInCluster = (summary: Counted<"waiting" | "waiting_letters">): Counted<"waiting"> => ({
  waiting: total(summary, "waiting") - total(summary, "waiting_letters"),
  missing: null,
});

export const waitingInSample = (sample: Pick<Sample, "waiting" | "missing_waiting" | "waiting_letters">) => sample.waiting + (sample.missing_waiting ?? 0) - sample.waiting_letters;
