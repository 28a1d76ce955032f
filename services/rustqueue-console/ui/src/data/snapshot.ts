// What `GET api/v1/snapshot` answers, as far as the page reads it.
export interface Histogram {
  buckets: number[];
  count: number;
  sum_us: number;
}

/** What Brokers that do not answer had when they last did. The sums beside it leave that out, so they are "at least". */
export interface Missing {
  owners: string[];
  /** Null if none of them was ever read. */
  last_seen_at_ms: number | null;
  /** When the figures below were read. */
  counted_at_ms: number | null;
  stored_messages: number;
  waiting: number;
  in_flight: number;
  deferred: number;
}

interface Counts {
  waiting: number;
  in_flight: number;
  deferred: number;
  depth: number;
  oldest_unfinished_at_ms: number | null;
  oldest_waiting_at_ms: number | null;
  missing: Missing | null;
}

export type Phase = "PREPARING" | "ACTIVE" | "APPLYING" | "FAILED" | "TOMBSTONED";

/** What the Console remembers of a Topic or Channel that it manages; a phase that is empty: nothing yet. */
export interface Managed {
  managed_phase: Phase | "";
  management_revision: number;
  tombstone_until_ms: number | null;
  management_error: string | null;
  resource_uid: string;
  resource_version: string;
}

export interface Channel extends Counts, Managed {
  name: string;
  owners: string[];
  ack_gap: number;
  paused: boolean;
  ephemeral: boolean;
  requeue_count: number;
  timeout_count: number;
  client_count: number | null;
  /** The part of `client_count` that stands for the receives of HTTP workers. */
  http_clients?: number;
  finished_per_second: number | null;
  requeued_per_second: number | null;
  timed_out_per_second: number | null;
  depth_change_per_second: number | null;
  /** Absent while it is 0 or unknown. */
  deferred_change_per_second?: number;
  empty_in_seconds: number | null;
  /** It exists only once the Channel has had a dead letter. */
  dead_letter_topic: string;
  /** The topics file lists it. */
  declared?: boolean;
  /** As declared; 0 means no limit. */
  max_deliveries?: number;
  /** The declared limits on all its workers together. The rate is written like "500/m". */
  rate?: string;
  max_running?: number;
  max_running_per_key?: number;
  rate_per_key?: string;
  /** Its messages that wait for their key. It comes with either limit for each key. */
  waiting_for_key?: number;
  /** Keys that wait for a job that has failed. */
  blocked_keys?: number;
  /** The median of its HTTP workers' recent jobs. */
  job_ms?: number;
  /** The limit that keeps its waiting messages back. */
  limited_by?: "rate" | "max_running" | "max_running_per_key" | "rate_per_key" | "move";
}

/** The entry of the topics file that matches a Topic. A limit applies on each Broker, so its use is that of the fullest owner. */
export interface Declared {
  entry: string;
  /** ConfigMaps, `spec.topics` or files. */
  sources?: string[];
  max_backlog_bytes: number;
  backlog_bytes: number;
  drop_oldest: boolean;
  refused_publishes: number;
  dropped_messages: number;
  keep_finished_seconds: number;
  max_lease_seconds?: number;
  rewindable_since_ms?: number | null;
  /** A node ID. */
  home?: number;
  schedule?: string;
  /** Of the schedule; absent for UTC. */
  time_zone?: string;
  /** Absent if the Topic takes no unique IDs. */
  unique_seconds?: number;
  /** Only the home reports it. It is in the past while the tick is overdue. */
  next_tick_at_ms?: number;
  /** These four go back no further than the home's start. */
  last_tick_at_ms?: number;
  last_tick_id?: string;
  skipped_ticks?: number;
  last_skipped_at_ms?: number;
}

export type HomeTrouble = "draining" | "refusing" | "down";

/** A node ID that the topics file names as a home. It is known even if that Broker has never responded. */
export interface Home {
  node_id: number;
  broker: string | null;
  state: "ready" | HomeTrouble;
  /** The first of `entry_count` names and patterns. */
  entries: string[];
  entry_count: number;
}

export interface Topic extends Counts, Managed {
  name: string;
  owners: string[];
  paused: boolean;
  delivery_mode: "RELIABLE" | "TTL_DISCARD";
  message_ttl_seconds: number | null;
  policies_differ: boolean;
  /** The messages that wait for the first durable Channel. */
  unrouted: number;
  /** It is a dead-letter Topic, so its `waiting` counts letters. */
  holds_dead_letters?: boolean;
  ttl_discarded_messages: number;
  stored_messages: number;
  segment_count: number;
  segment_bytes: number;
  published_count: number;
  published_per_second: number | null;
  channels: Channel[];
  declared?: Declared;
  fullest_owner?: string;
  /** Why it takes no publishes. */
  home_state?: HomeTrouble;
}

export interface Observation {
  collected_at_ms: number;
  node: { id: number; address: string; version: string; data_format: number };
  readiness: Record<"process_ready" | "storage_healthy" | "disk_ready" | "publish_ready" | "consume_ready" | "draining", boolean>;
  disk: {
    total_bytes: number;
    available_bytes: number;
    used_percent: number;
    pressure: boolean;
    high_watermark_percent: number;
    low_watermark_percent: number;
    min_free_bytes: number;
  };
  storage: { segment_count: number; segment_bytes: number };
  runtime: Record<"tcp_connections" | "requeued_messages" | "dead_letter_messages" | "publish_throttled_requests" | "storage_errors", number>;
  queue: { aggregate: { message_count: number } };
}

export interface Broker {
  name: string;
  /** Null if it has never responded. */
  node_id: number | null;
  node_name: string;
  pod_ip: string;
  phase: string;
  ready: boolean;
  restarts: number;
  image: string;
  started_at: string | null;
  pvc: { name: string; phase: string; requested: string; capacity: string; storage_class: string } | null;
  observation: Observation | null;
  error: string | null;
  last_seen_at_ms: number | null;
}

export interface Operation {
  id?: string | null;
  kind?: string | null;
  phase?: string | null;
  target?: string | null;
  revision?: string | null;
  message?: string | null;
  startedAt?: string | null;
  updatedAt?: string | null;
  completedAt?: string | null;
  currentBroker?: string | null;
}

export interface Condition {
  type: string;
  status: string;
  reason?: string | null;
  message?: string | null;
  lastTransitionTime?: string | null;
}

export interface KubeEvent {
  at: string;
  type_: string;
  reason: string;
  message: string;
  object: string;
  count: number;
}

export interface Anomaly {
  /** The rustqueuectl command that fixes it or shows its cause. It discards nothing. */
  fix?: string | null;
  /** The command that ends it by discarding messages. */
  last_resort?: string | null;
  count: number;
  seconds: number;
  severity: "critical" | "warning";
  code: string;
  subject: string;
  detail: string;
  detail_zh: string;
  /** The end of `detail` in the words of another program. `detail_zh` lacks it. */
  quote: string | null;
  topic?: string | null;
  channel?: string | null;
}

export interface Sample {
  at_ms: number;
  publish_per_second: number;
  deliver_per_second: number;
  finish_per_second: number;
  publish_bytes_per_second: number;
  depth: number;
  waiting: number;
  in_flight: number;
  deferred: number;
  disk_used_percent: number;
  gap: boolean;
  /** Some Brokers did not answer: sums are too small. */
  partial: boolean;
  /** The dead letters in `waiting`, and those that silent Brokers reported last. */
  waiting_letters: number;
}

export interface Summary {
  stored_messages: number;
  waiting: number;
  /** The part of `waiting` that is in dead-letter Topics. */
  waiting_letters: number;
  /** The letters that are there now. */
  dead_letters: number;
  depth: number;
  in_flight: number;
  deferred: number;
  connections: number;
  publish_per_second: number;
  deliver_per_second: number;
  finish_per_second: number;
  publish_bytes_per_second: number;
  retry_total: number;
  dead_letter_total: number;
  throttled_total: number;
  retries_in_window: number;
  dead_letters_in_window: number;
  window_seconds: number;
  /** The rates lack a Broker that is silent, or has only just returned. */
  rates_partial: boolean;
  counted_at_ms: number | null;
}

export interface Snapshot {
  collected_at_ms: number;
  complete: boolean;
  errors: string[];
  catalog: string;
  cluster: {
    name: string;
    namespace: string;
    source: "kubernetes" | "list";
    ctl_flags: string;
    phase: string;
    message: string;
    desired_brokers: number;
    ready_brokers: number;
    active_storage_feature_level: number;
    observed_generation: number | null;
    generation: number | null;
    spec: Record<string, unknown>;
  };
  summary: Summary;
  brokers: Broker[];
  homes: Home[];
  topics: Topic[];
  missing_topics: Topic[];
  storage: {
    total_bytes: number;
    available_bytes: number;
    used_percent: number | null;
    segment_count: number;
    segment_bytes: number;
    pressure_brokers: string[];
  } & Record<"fsync" | "group_commit_wait" | "payload_read" | "scrub" | "gc", Histogram>;
  conditions: Condition[];
  current_operation: Operation | null;
  operation_history: Operation[];
  events: KubeEvent[];
  anomalies: Anomaly[];
  history: Sample[];
  management: { enabled: boolean; registry_available: boolean; crd_fresh: boolean };
}

/** An answer as it comes: without Topics while their stamp is the one that was asked with. */
export type Answer = Omit<Snapshot, "topics" | "missing_topics"> & Partial<Pick<Snapshot, "topics" | "missing_topics">>;

/** The answer, with the Topics of the snapshot before it where it has none of its own. */
export function complete(answer: Answer, before: Snapshot | null): Snapshot {
  return {
    ...answer,
    topics: answer.topics ?? before?.topics ?? [],
    missing_topics: answer.missing_topics ?? before?.missing_topics ?? [],
  };
}
