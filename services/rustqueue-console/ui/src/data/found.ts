// What `GET api/v1/find` answers: where one message is, asked of the Brokers at that moment.
export interface Fate {
  channel: string;
  state: string;
  attempts?: number;
  due_at_ms?: number;
  holder?: string;
  cause?: string;
  letter_id?: string;
  redriven_id?: string;
  redriven_state?: string;
  letter_ids?: string[];
  cancelled?: boolean;
}

export interface Found {
  result: string;
  /** A message has its `topic` only if the request named none. */
  found: { broker: string; message: { id: string; topic?: string; published_at_ms?: number; channels: Fate[] } }[];
  errors: string[];
}
