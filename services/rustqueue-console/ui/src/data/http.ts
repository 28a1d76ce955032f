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
}

function refused(status: number, body: string): Refused {
  try {
    const { code, message, detail } = JSON.parse(body) as Record<string, unknown>;
    const text = message ?? detail;
    if (typeof text === "string" && text !== "") return new Refused(status, typeof code === "string" ? code : "", text);
  } catch {
    // A proxy's own page, say: its status is all that it tells.
  }
  return new Refused(status, "", `HTTP ${status}`);
}

/** Whatever a request ended with, as a refusal. */
export const refusal = (reason: unknown) => (reason instanceof Refused ? reason : new Refused(0, "", reason instanceof Error ? reason.message : String(reason)));

async function ask(address: string, how: RequestInit, headers: Record<string, string> = {}): Promise<unknown> {
  const answer = await fetch(address, { ...how, cache: "no-store", headers: { Accept: "application/json", ...headers } });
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
