// A backlog is the unfinished messages of a Channel that are due. Dead letters are neither a backlog nor waiting, although the API counts them so.
import type { Channel, Sample, Topic } from "../data/snapshot";

export interface Backlog {
  topic: Topic;
  channel: Channel | null;
  of: Topic | Channel;
}

export const holdsLetters = (topic: Topic) => topic.holds_dead_letters === true;

/** A delayed message waits for its time, and not for a consumer. */
const due = (of: Pick<Channel, "waiting" | "in_flight"> | null) => (of === null ? 0 : of.waiting + of.in_flight);

/** The messages that wait for a Topic's first Channel are a backlog too. */
function deepestFirst(topics: readonly Topic[], depth: (of: Topic | Channel) => number): Backlog[] {
  return topics
    .filter((topic) => !holdsLetters(topic))
    .flatMap((topic): Backlog[] => (topic.channels.length === 0 ? [{ topic, channel: null, of: topic }] : topic.channels.map((channel) => ({ topic, channel, of: channel }))))
    .filter(({ of }) => depth(of) > 0)
    .sort((a, b) => depth(b.of) - depth(a.of));
}

export const backlogs = (topics: readonly Topic[]) => deepestFirst(topics, due);

/** Those that silent Brokers had at their last count. */
export const lastKnownBacklogs = (topics: readonly Topic[]) => deepestFirst(topics, (of) => due(of.missing));

/** Of the summary or of a sample. A sample's dead letters include those of silent Brokers, so the result is then a lower bound. */
export const waitingInCluster = (of: Pick<Sample, "waiting" | "waiting_letters">) => Math.max(0, of.waiting - of.waiting_letters);
