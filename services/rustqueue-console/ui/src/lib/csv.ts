// Figures as a spreadsheet reads them: exact integers, times in UTC, nothing where something is unknown.
import type { Channel, Topic } from "../data/snapshot";
import { holdsLetters } from "./backlogs";
import { unfinished } from "./lastKnown";

export type Cell = string | number | boolean | null;
const HEAD = ["topic", "channel", "waiting", "in_flight", "deferred", "unfinished", "oldest_unfinished_at", "finished_per_second", "clients", "paused", "topic_stored_messages", "holds_dead_letters", "complete", "last_known_unfinished", "last_known_at"];

function cell(value: Cell): string {
  if (value === null) return "";
  if (typeof value !== "string") return String(value);
  // A name that begins like a formula stays text.
  const text = /^[=+\-@]/.test(value) ? `'${value}` : value;
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export const time = (ms: number | null) => (ms === null ? null : new Date(ms).toISOString());

/** As on the page, a partial figure is a lower bound, and 0 says nothing. */
const figure = (of: Topic | Channel, value: number) => (of.missing !== null && value === 0 ? null : value);

function line(topic: Topic, channel: Channel | null): Cell[] {
  const of = channel ?? topic;
  const counts = [of.waiting, of.in_flight, of.deferred, unfinished(of)].map((value) => figure(of, value));
  // Only a Channel's own page knows how many HTTP workers it has.
  const clients = channel?.client_count == null || channel.http_clients !== undefined ? null : figure(channel, channel.client_count);
  const rate = channel?.finished_per_second == null ? null : figure(channel, channel.finished_per_second);
  const stored = figure(topic, topic.stored_messages);
  const lastKnown = of.missing?.counted_at_ms == null ? [null, null] : [unfinished(of.missing), time(of.missing.counted_at_ms)];
  return [topic.name, channel?.name ?? null, ...counts, time(of.oldest_unfinished_at_ms), rate, clients, of.paused || topic.paused, stored, holdsLetters(topic), topic.missing === null, ...lastKnown];
}

const lines = (topic: Topic) => (topic.channels.length === 0 ? [line(topic, null)] : topic.channels.map((channel) => line(topic, channel)));

export const csv = (lines: readonly Cell[][]) => lines.map((line) => line.map(cell).join(",") + "\r\n").join("");
export const topicsCsv = (topics: readonly Topic[]) => csv([HEAD, ...topics.flatMap(lines)]);

export function save(name: string, text: string) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/csv" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
