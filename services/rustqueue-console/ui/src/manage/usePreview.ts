import { useState } from "react";
import { later, refusal, type Refused } from "../data/http";
import { Poller } from "../data/poller";
import { useRunning } from "../data/usePoller";
import { look, RENEW_SECONDS, type Look, type Preview } from "./look";
import type { Session } from "./session";
import { requestBody, type ChangeRequest } from "./changeRequest";

/** What the change would do, new before its token is over. */
export function usePreview(session: Session, request: ChangeRequest) {
  const [poller] = useState(() => {
    const ask = (signal: AbortSignal) => session.ask("preview", requestBody(request), signal).catch(refusal);
    return new Poller<Look>({ ask, later }, (answer, before) => look(request, answer as Preview | Refused, before));
  });
  return useRunning(poller, RENEW_SECONDS);
}
