// What a change would do, as the Console said last. Each answer has a token that is good for one change within a minute, so an open dialog asks again before that.
import { Refused } from "../data/http";
import { isGrave, nameOf, type Figure, type Impact, type ChangeRequest } from "./changeRequest";

export interface Preview {
  action_token: string;
  expires_at_ms: number;
  confirmation_required: string | null;
  impact: Impact;
}

export const RENEW_SECONDS = 50;

export interface Look {
  /** Null while the Console refuses. */
  preview: Preview | null;
  refusal: Refused | null;
  /** What it said first, since the dialog is open. */
  first: Impact | null;
  typed: string | null;
}

/** What the dialog shows after the next answer. */
export function look(request: ChangeRequest, answer: Preview | Refused, before: Look | null): Look {
  const kept = before ?? { first: null, typed: expected(request) };
  if (answer instanceof Refused) return { ...kept, preview: null, refusal: answer };
  return { preview: answer, refusal: null, first: kept.first ?? answer.impact, typed: answer.confirmation_required };
}

/** What has to be typed, before the Console has said it. */
export const expected = (request: ChangeRequest) => (isGrave(request) ? nameOf(request) : null);

/** The figure that stood there when the dialog was opened; null while it is the same. */
export function was({ preview, first }: Look, figure: Figure): number | null {
  if (preview === null || first === null || first[figure] === preview.impact[figure]) return null;
  return first[figure];
}

/** `spent` is the token of a change that was refused. */
export function isReady(at: Look | null, text: string, spent: string): boolean {
  return at?.preview != null && at.preview.action_token !== spent && (at.typed === null || text === at.typed);
}
