// Topics and Channels for tests.
import type { Channel, Topic } from "./snapshot";

const counts = { owners: ["b"], waiting: 0, in_flight: 0, deferred: 0, depth: 0, oldest_unfinished_at_ms: null, oldest_waiting_at_ms: null, missing: null, paused: false };
const managed = { managed_phase: "ACTIVE", management_revision: 1, tombstone_until_ms: null, management_error: null, resource_uid: "u", resource_version: "1" } as const;

export function channel(name: string, change: Partial<Channel> = {}): Channel {
  const rates = { finished_per_second: null, requeued_per_second: null, timed_out_per_second: null, depth_change_per_second: null, empty_in_seconds: null };
  return { ...counts, ...managed, ...rates, name, dead_letter_topic: "", ack_gap: 0, ephemeral: false, requeue_count: 0, timeout_count: 0, client_count: 1, ...change };
}

export function topic(name: string, channels: Channel[], change: Partial<Topic> = {}): Topic {
  const kept = { delivery_mode: "RELIABLE" as const, message_ttl_seconds: null, policies_differ: false, unrouted: 0, ttl_discarded_messages: 0, segment_count: 1, segment_bytes: 1, published_count: 1, published_per_second: null };
  return { ...counts, ...managed, ...kept, name, stored_messages: 5, channels, ...change };
}
