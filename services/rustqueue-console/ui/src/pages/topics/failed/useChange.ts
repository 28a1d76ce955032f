import { useEffect, useState } from "react";
import type { FailedChange } from "../../../data/failedJobs";
import { get, later } from "../../../data/http";
import { isOfBlockedKey, progressAddress, type Target } from "../../../lib/failedJobs";

const POLL_MS = 400;

export interface Followed extends FailedChange {
  /** This page has started it. */
  isMine: boolean;
  /** The Console has restarted, and has forgotten how it ended. */
  isLost: boolean;
}

/** Follows the change that this page starts, or the one that is running when it opens, as after a reload. */
export function useChange(target: Target, of: "failed" | "blocked") {
  const [change, setChange] = useState<Followed | null>(null);
  const [ended, setEnded] = useState(0);
  const id = change?.running === true ? change.id : "";
  const address = progressAddress(target, id);
  useEffect(() => {
    const mine = new AbortController();
    let cancel: (() => void) | undefined;
    const again = () => {
      if (id !== "" && !mine.signal.aborted) cancel = later(ask, POLL_MS);
    };
    const take = (answer: unknown) => {
      const now = (answer as { change: FailedChange | null }).change;
      if (mine.signal.aborted || (id === "" && (now === null || isOfBlockedKey(now) !== (of === "blocked")))) return;
      setChange((before) => (now === null ? before && { ...before, running: false, isLost: true } : { ...now, isMine: before?.id === now.id && before.isMine, isLost: false }));
      if (now?.running === true) again();
      else setEnded((count) => count + 1);
    };
    function ask() {
      get(address, mine.signal).then(take, again);
    }
    ask();
    return () => {
      mine.abort();
      cancel?.();
    };
  }, [address, id, of]);
  return { change, ended, follow: (started: FailedChange) => setChange({ ...started, isMine: true, isLost: false }) };
}
