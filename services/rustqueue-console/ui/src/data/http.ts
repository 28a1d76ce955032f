// Requests to the Console's API. Addresses are relative to the page, whatever path a proxy puts before it.
import { parseInPieces } from "./json";

/** An answer that is no success, or none at all: then the status is 0. The code is empty where the Console did not give one. */
export class Refused extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }

  /** The Console may have acted all the same: a proxy's 502 or 504 only says that no response came back. */
  get isUnanswered() {
    return this.status === 0 || (this.status >= 500 && !this.code.startsWith("E_"));
  }
}

/** Something in front of the Console has responded instead of it. */
export const SIGNED_OUT = "your login has expired, so reload the page to sign in again";
export const NOT_THE_CONSOLE = "the response is not from the Console, so reload the page and sign in again if you are asked to";

function refused(status: number, body: string): Refused {
  try {
    const { code, message, detail } = JSON.parse(body) as Record<string, unknown>;
    const text = message ?? detail;
    if (typeof text === "string" && text !== "") return new Refused(status, typeof code === "string" ? code : "", text);
  } catch {
    // A proxy's own page, say: its status is all that it tells.
  }
  return new Refused(status, "", status === 401 || status === 403 ? `${SIGNED_OUT} (HTTP ${status})` : `HTTP ${status}`);
}

/** Whatever a request ended with, as a refusal. */
export const refusal = (reason: unknown) => (reason instanceof Refused ? reason : new Refused(0, "", reason instanceof Error ? reason.message : String(reason)));

async function ask(address: string, how: RequestInit, headers: Record<string, string> = {}): Promise<unknown> {
  const answer = await fetch(address, { ...how, cache: "no-store", redirect: "manual", headers: { Accept: "application/json", ...headers } });
  // The API never redirects, but a login proxy does.
  if (answer.type === "opaqueredirect") throw new Refused(401, "", SIGNED_OUT);
  if (answer.ok && answer.headers.get("Content-Type")?.startsWith("application/json") !== true) throw new Refused(answer.status, "", NOT_THE_CONSOLE);
  if (!answer.ok || answer.body === null) throw refused(answer.status, await answer.text());
  return parseInPieces(answer.body);
}

export const get = (address: string, signal: AbortSignal) => ask(address, { signal });

/** The Console compares Origin and Host. Browsers tell a page without referrers its true Origin only in the default mode of `fetch`. */
export const post = (address: string, body: object, headers: Record<string, string>, signal: AbortSignal) =>
  ask(address, { method: "POST", body: JSON.stringify(body), signal }, { "Content-Type": "application/json", ...headers });

export const later = (run: () => void, ms: number) => {
  const timer = setTimeout(run, ms);
  return () => clearTimeout(timer);
};
