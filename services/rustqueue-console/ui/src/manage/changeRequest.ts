// A change that somebody wants: what has to be filled in and typed for it, how the Console is asked, and which figures matter.
import type { Key } from "../text/text";

export type Action = "create" | "configure" | "pause" | "unpause" | "empty" | "delete" | "retry";

/** A Topic, or with a Channel that. */
export interface Target {
  topic: string;
  channel: string | null;
}

export interface ChangeRequest extends Target {
  action: Action;
  /** Of a Topic: for how many seconds a message lives; null: until it is finished. */
  ttl: number | null;
}

export interface Impact {
  owners: string[];
  stored_messages: number;
  depth: number;
  in_flight: number;
  deferred: number;
  connections: number;
  warnings: string[];
}

export type Figure = "stored_messages" | "depth" | "in_flight" | "deferred";

export const nameOf = (of: Target) => of.channel ?? of.topic;

/** "/" is in no name. */
export const keyOf = (of: Target) => (of.channel === null ? of.topic : `${of.topic}/${of.channel}`);

export const hasPolicy = (request: ChangeRequest) => request.channel === null && (request.action === "create" || request.action === "configure");

/** Whether something has to be filled in before the Console can be asked. */
export const isOpen = (request: ChangeRequest) => nameOf(request) === "" || hasPolicy(request);

/** The request as it was filled in; null while something in it is not valid. `seconds` is null for messages that live until they are finished. */
export function filled(request: ChangeRequest, name: string, seconds: string | null): ChangeRequest | null {
  if (nameOf(request) === "" && !/^[.\w-]{1,64}$/.test(name)) return null;
  if (seconds !== null && !/^[1-9]\d{0,9}$/.test(seconds)) return null;
  const named = nameOf(request) !== "" ? {} : request.channel === null ? { topic: name } : { channel: name };
  return { ...request, ...named, ttl: seconds === null ? null : Number(seconds) };
}

/** As the Console reads it. */
export function requestBody(request: ChangeRequest): Record<string, string | number | null> {
  const { action, topic, channel, ttl } = request;
  const policy = ttl === null ? { delivery_mode: "RELIABLE" } : { delivery_mode: "TTL_DISCARD", message_ttl_seconds: ttl };
  return { kind: channel === null ? "topic" : "channel", action, topic, channel, ...(hasPolicy(request) ? policy : {}) };
}

/** Those that cannot be taken back, and a retry, which may be one of them, have their name typed. Some others, too: that the Console knows. */
export const isGrave = ({ action }: ChangeRequest) => action === "empty" || action === "delete" || action === "retry";

const discards = ({ action }: ChangeRequest) => action === "empty" || action === "delete";

/** Of a Channel everything that it has not finished, of a Topic everything that is stored. Null where the change itself discards nothing. */
export function discarded(request: ChangeRequest, impact: Impact): number | null {
  if (!discards(request)) return null;
  return request.channel === null ? impact.stored_messages : impact.depth;
}

/** What is shown before the change, the most important first. A Channel stores nothing of its own. */
export function figures(request: ChangeRequest): [Figure, Key][] {
  if (request.action === "create") return [];
  const rest: [Figure, Key][] = [
    ["in_flight", "inFlight"],
    ["deferred", "deferred"],
  ];
  if (request.channel !== null) return [["depth", discards(request) ? "willDiscard" : "total"], ...rest];
  return [["stored_messages", discards(request) ? "willDiscard" : "stored"], ["depth", "totalOfChannels"], ...rest];
}
