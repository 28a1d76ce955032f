// Figures as a spreadsheet reads them: exact integers, times in UTC, nothing where something is unknown.
import type { Topic } from "../data/snapshot";
import { holdsLetters } from "./backlogs";

export type Cell = string | number | boolean | null;
const HEAD = ["topic", "channel", "waiting", "in_flight", "deferred", "unfinished", "oldest_unfinished_at", "finished_per_second", "clients", "paused", "topic_stored_messages", "holds_dead_letters"];

function cell(value: Cell): string {
  if (value === null) return "";
  if (typeof value !== "string") return String(value);
  // A name that begins like a formula stays text.
  const text = /^[=+\-@]/.test(value) ? `'${value}` : value;
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export const time = (ms: number | null) => (ms === null ? null : new Date(ms).toISOString());

function lines(topic: Topic): Cell[][] {
  if (topic.channels.length === 0) {
    return [[topic.name, null, topic.waiting, topic.in_flight, topic.deferred, topic.depth, time(topic.oldest_unfinished_at_ms), null, null, topic.paused, topic.stored_messages, holdsLetters(topic)]];
  }
  return topic.channels.map((c) => [
    topic.name,
    c.name,
    c.waiting,
    c.in_flight,
    c.deferred,
    c.depth,
    time(c.oldest_unfinished_at_ms),
    c.finished_per_second,
    c.client_count,
    c.paused || topic.paused,
    topic.stored_messages,
    holdsLetters(topic),
  ]);
}

export const csv = (lines: readonly Cell[][]) => lines.map((line) => line.map(cell).join(",") + "\r\n").join("");
export const topicsCsv = (topics: readonly Topic[]) => csv([HEAD, ...topics.flatMap(lines)]);

export function save(name: string, text: string) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/csv" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
