// What `GET api/v1/clients` answers: who holds a Channel's messages, asked of its Brokers at that moment.
export interface Client {
  broker: string;
  client_id: string;
  hostname: string;
  remote_address: string;
  user_agent: string;
  in_flight: number;
  ready_count: number;
  message_count: number;
  finish_count: number;
  requeue_count: number;
  connected_at_ms: number;
  unanswered_seconds: number;
  last_finish_at_ms: number | null;
}

export interface HttpWorker {
  address: string;
  user_agent: string;
  in_flight: number;
  state: "idle" | "working" | "slow" | "hung" | "silent" | "dead" | "crashing";
  /** Its last receive, renewal or answer. */
  heard_at_ms: number | null;
  held_since_ms: number | null;
}

/** How a Channel's deliveries have ended since its Broker started. */
export interface Outcomes {
  finished: number;
  requeued: number;
  timed_out: number;
  dead_letters: number;
}

export interface Owner {
  broker: string;
  waiting: number;
  in_flight: number;
  deferred: number;
  paused: boolean;
  why: string;
  client_count: number;
  connections: number;
  http_workers: number;
  error: string | null;
  outcomes?: Outcomes;
}

export interface Clients {
  collected_at_ms: number;
  complete: boolean;
  errors: string[];
  why: string;
  why_on_responding: string;
  paused_owners: number;
  /** The median and the longest of the HTTP workers' recent jobs. Null before the first has finished. */
  job_ms: number | null;
  longest_job_ms: number | null;
  waiting: number;
  in_flight: number;
  deferred: number;
  /** It counts each receive of an HTTP worker, which `connections` and `clients` leave out. */
  client_count: number;
  connections: number;
  /** `count` leaves out the dead workers. */
  http: { count: number; exact: boolean; finish_count: number; requeue_count: number; last_finish_at_ms: number | null; workers: HttpWorker[] };
  owners: Owner[];
  clients: Client[];
}
