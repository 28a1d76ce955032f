// What the routes under `api/v1/management/dead-letters` and `blocked-keys` return. The page calls a dead letter a failed job.
export interface FailedJob {
  /** The dead letter's own ID. Changes use this one, because it works only once. */
  id: string;
  /** What the publish returned. A Broker forgets it for its oldest dead letters. */
  original_id: string | null;
  broker: string;
  failed_at_ms: number;
  cause: string | null;
  deliveries: number | null;
  error: string | null;
  error_is_cut?: boolean;
  /** It can name a customer, so it comes only where errors do. */
  key?: string;
}

export interface MissingBroker {
  broker: string;
  reason: string;
  detail: string;
}

export interface FailedPage {
  total: number;
  /** Jobs that have failed, but cannot be moved to the dead letters. */
  stuck: number;
  /** Some Broker is set up to show errors. */
  has_errors: boolean;
  /** They were asked for, because the session is unlocked. */
  with_errors: boolean;
  missing_brokers: MissingBroker[];
  next: string | null;
  jobs: FailedJob[];
  /** Tells a preview how far this list went. A filtered list has it only together with its count. */
  shown: string | null;
  /** These four come with `count=true`. */
  matching?: number;
  counted_all?: boolean;
  groups?: ErrorGroup[];
  ungrouped?: number;
}

/** Failed jobs whose errors differ only in IDs, which `error` has as `*`. */
export interface ErrorGroup {
  id: string;
  error: string | null;
  count: number;
  last_failed_at_ms: number;
}

/** A job that has failed and will run again. Until it succeeds, the later jobs of its key wait. */
export interface BlockingJob extends Pick<FailedJob, "id" | "broker" | "key" | "error" | "error_is_cut"> {
  attempts: number;
  waiting: number;
  state: "waiting" | "in_flight" | "deferred";
  due_at_ms: number | null;
}

export interface BlockedPage extends Pick<FailedPage, "total" | "has_errors" | "with_errors" | "missing_brokers"> {
  complete: boolean;
  jobs: BlockingJob[];
}

export type FailedAction = "retry" | "discard";
export type BlockedAction = "retry_now" | "skip";

export interface FailedPreview {
  /** Null if there is no job to act on. */
  action_token: string | null;
  total: number;
  confirmation_required: string | null;
  missing_brokers: MissingBroker[];
}

export interface FailedChange {
  id: string;
  action: FailedAction | BlockedAction;
  running: boolean;
  total: number;
  done: number;
  brokers: { broker: string; total: number; done: number; error: string | null; in_doubt: boolean }[];
}
