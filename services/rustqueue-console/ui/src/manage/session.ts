// Whether this person may change something, and the requests that need it. The Console forgets everybody when it starts anew, and so does the page when it is loaded.
import { Refused } from "../data/http";

export interface Status {
  enabled: boolean;
  unlocked: boolean;
  expires_at_ms: number | null;
  csrf_token: string | null;
  /** What is typed to unlock. */
  confirmation: string;
  /** Whom a proxy vouches for. */
  user: string | null;
  may_unlock: boolean;
  /** The Console lists, retries and discards failed jobs. */
  dead_letters?: boolean;
  /** What the Console said instead of a status, when the page was opened under a name that is not its own. */
  foreign?: string;
}

/** unknown: not asked yet. absent: the Console only observes. reader: this person does. */
export type Access = "unknown" | "absent" | "reader" | "locked" | "open";

export function access(status: Status | null, now: number): Access {
  if (status === null) return "unknown";
  if (!status.enabled) return "absent";
  if (!status.may_unlock) return "reader";
  return status.unlocked && now < (status.expires_at_ms ?? 0) ? "open" : "locked";
}

const WARNING_MS = 120_000;

/** Milliseconds until changes are locked, when those are few; null before, and while they are locked. */
export function ending(status: Status | null, now: number): number | null {
  const left = (status?.expires_at_ms ?? 0) - now;
  return access(status, now) === "open" && left <= WARNING_MS ? left : null;
}

export interface Ports {
  get: (address: string, signal: AbortSignal) => Promise<unknown>;
  post: (address: string, body: object, headers: Record<string, string>, signal: AbortSignal) => Promise<unknown>;
}

/** The page says that by itself, with a way to unlock. */
export const isLocked = (reason: unknown) => reason instanceof Refused && reason.code === "E_MANAGEMENT_LOCKED";

const ADDRESS = "api/v1/management";
const PATIENCE_MS = 30_000;

export class Session {
  status: Status | null = null;
  private readonly listeners = new Set<() => void>();

  constructor(private readonly ports: Ports) {}

  subscribe = (listener: () => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  async load(signal: AbortSignal) {
    const status = (await this.ports.get(ADDRESS, signal).catch((reason: unknown) => {
      if (reason instanceof Refused && reason.code === "E_ORIGIN") return { may_unlock: false, foreign: reason.message };
      throw reason;
    })) as Partial<Status>;
    if (!signal.aborted) this.set(status);
  }

  async unlock(confirmation: string) {
    this.set((await this.ports.post(`${ADDRESS}/unlock`, { confirmation }, {}, AbortSignal.timeout(PATIENCE_MS))) as Partial<Status>);
  }

  /** Somebody whom the Console does not know any more is locked as well. */
  async lock() {
    try {
      await this.ask("lock", {});
    } catch (reason) {
      if (this.status?.unlocked === true) throw reason;
    }
    this.forget();
  }

  async ask(what: "lock" | "preview" | "apply" | "dead-letters/preview" | "dead-letters/apply", body: object, signal = AbortSignal.timeout(PATIENCE_MS)): Promise<unknown> {
    const token = this.status?.csrf_token ?? "";
    try {
      return await this.ports.post(`${ADDRESS}/${what}`, body, { "X-RustQueue-CSRF": token }, signal);
    } catch (reason) {
      if (!isLocked(reason)) throw reason;
      // Tabs share the cookie, so an unlock in another one has perhaps replaced this session. Then we go on in the new one.
      await this.load(signal).catch(() => undefined);
      if ((this.status?.csrf_token ?? token) !== token) return this.ask(what, body, signal);
      this.forget();
      throw reason;
    }
  }

  private forget() {
    this.set({ unlocked: false, expires_at_ms: null, csrf_token: null });
  }

  private set(change: Partial<Status>) {
    const none = { enabled: true, unlocked: false, expires_at_ms: null, csrf_token: null, confirmation: "", user: null, may_unlock: true };
    this.status = { ...(this.status ?? none), ...change };
    for (const listener of this.listeners) listener();
  }
}
