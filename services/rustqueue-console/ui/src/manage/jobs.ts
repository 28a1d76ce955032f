// Changes that the Console accepted, followed until they have ended. It carries them out later, and says how far they are with each snapshot.
import type { Managed, Topic } from "../data/snapshot";
import { keyOf, type Target, type ChangeRequest } from "./changeRequest";

export interface Accepted {
  operation_id: string;
  resource_revision: number;
}

export interface Job {
  id: string;
  request: ChangeRequest;
  /** What its object was before; the change is not in a snapshot that still has it. */
  version: string;
  revision: number;
  stage: "accepted" | "running" | "done" | "failed";
  error: string | null;
}

const KEPT = 5;

export function find(topics: readonly Topic[], { topic, channel }: Target): Managed | undefined {
  const at = topics.find((t) => t.name === topic);
  return channel === null ? at : at?.channels.find((c) => c.name === channel);
}

/** The newest first. */
export function begun(jobs: readonly Job[], request: ChangeRequest, { operation_id, resource_revision }: Accepted, topics: readonly Topic[]): readonly Job[] {
  const version = find(topics, request)?.resource_version ?? "";
  return [{ id: operation_id, request, version, revision: resource_revision, stage: "accepted" as const, error: null }, ...jobs].slice(0, KEPT);
}

function stage(there: Managed): Job["stage"] {
  if (there.managed_phase === "FAILED") return "failed";
  return there.managed_phase === "ACTIVE" || there.managed_phase === "TOMBSTONED" ? "done" : "running";
}

export const hasEnded = (job: Job) => job.stage === "done" || job.stage === "failed";

/** The same list while nothing in it has changed. */
export function followed(jobs: readonly Job[], topics: readonly Topic[]): readonly Job[] {
  const next = jobs.map((job) => {
    const there = hasEnded(job) ? undefined : find(topics, job.request);
    if (there === undefined || there.resource_version === job.version || there.management_revision < job.revision) return job;
    const now = { stage: stage(there), error: there.management_error };
    return now.stage === job.stage && now.error === job.error ? job : { ...job, ...now };
  });
  return next.some((job, nth) => job !== jobs[nth]) ? next : jobs;
}

/** Accepted, and not in the snapshot yet: what that says of it is old. */
export const isSettling = (jobs: readonly Job[], target: Target) => jobs.some((job) => job.stage === "accepted" && keyOf(job.request) === keyOf(target));
