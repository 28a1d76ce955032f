import { useEffect, useState, useSyncExternalStore, type ReactNode } from "react";
import { useCluster, useSnapshot } from "../data/cluster";
import { get, post } from "../data/http";
import type { Topic } from "../data/snapshot";
import { useAddress } from "../lib/useAddress";
import { Change } from "./Change";
import { DeskContext, type Opened } from "./desk";
import { begun, followed, hasEnded, type Job } from "./jobs";
import { Progress } from "./Progress";
import { access, ending, Session } from "./session";
import { UnlockDialog } from "./Unlock";

const LOOK_MS = 2200;
const LOOKS = 30;

/** Whether this person may change something, the dialogs for it, and what became of it. */
export function Management({ topics, children }: { topics: readonly Topic[]; children: ReactNode }) {
  const { collected_at_ms, management } = useSnapshot();
  const { now, refresh } = useCluster();
  const { query } = useAddress();
  const [session] = useState(() => new Session({ get, post }));
  const status = useSyncExternalStore(session.subscribe, () => session.status);
  const [jobs, setJobs] = useState<readonly Job[]>([]);
  const [held, setHeld] = useState<{ place: string; what: Opened } | null>(null);

  // Asked on entry, again with each snapshot until there is an answer, and when the time is over.
  const missing = status === null ? collected_at_ms : null;
  const over = status?.unlocked === true && now >= (status.expires_at_ms ?? 0);
  useEffect(() => {
    if (missing === null && !over) return undefined;
    const mine = new AbortController();
    session.load(mine.signal).catch(() => undefined);
    return () => mine.abort();
  }, [session, missing, over]);

  const next = followed(jobs, topics);
  if (next !== jobs) setJobs(next);
  // What somebody has just done is looked at also while the page is paused, for a minute.
  const working = jobs.find((job) => !hasEnded(job))?.id;
  useEffect(() => {
    if (working === undefined) return undefined;
    let looks = 0;
    const timer = setInterval(() => {
      refresh();
      if (++looks === LOOKS) clearInterval(timer);
    }, LOOK_MS);
    return () => clearInterval(timer);
  }, [working, refresh]);

  // Who goes elsewhere leaves what was open.
  const place = `${query.topic ?? ""}/${query.channel ?? ""}`;
  const opened = held?.place === place ? held.what : null;
  const desk = {
    session,
    status,
    access: management.enabled ? access(status, now) : ("absent" as const),
    letters: status === null || status.dead_letters === true ? access(status, now) : ("absent" as const),
    left: ending(status, now),
    jobs,
    accept: (request: Job["request"], answer: Parameters<typeof begun>[2]) => {
      setJobs((before) => begun(before, request, answer, topics));
      refresh();
    },
    opened,
    open: (what: Opened | null) => setHeld(what === null ? null : { place, what }),
  };
  return (
    <DeskContext value={desk}>
      <Progress jobs={jobs} onDismiss={(id) => setJobs(jobs.filter((job) => job.id !== id))} />
      {children}
      {opened?.kind === "unlock" && <UnlockDialog />}
      {opened?.kind === "change" && <Change first={opened.request} />}
    </DeskContext>
  );
}
