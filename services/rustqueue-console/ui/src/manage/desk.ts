// What the parts of the Topics pages share about changes.
import { createContext, use } from "react";
import type { Accepted, Job } from "./jobs";
import type { Access, Session, Status } from "./session";
import type { ChangeRequest } from "./changeRequest";

/** The one menu or dialog that is open. */
export type Opened = { kind: "menu"; key: string } | { kind: "change"; request: ChangeRequest } | { kind: "unlock" };

export interface Desk {
  session: Session;
  status: Status | null;
  /** To Topics and Channels, and to failed jobs. One session unlocks both, but each has its own switch. */
  access: Access;
  letters: Access;
  /** Milliseconds until changes lock, when those are few. */
  left: number | null;
  jobs: readonly Job[];
  accept: (request: ChangeRequest, answer: Accepted) => void;
  opened: Opened | null;
  open: (what: Opened | null) => void;
}

export const DeskContext = createContext<Desk | null>(null);

export function useDesk(): Desk {
  const desk = use(DeskContext);
  if (desk === null) throw new Error("outside of Management");
  return desk;
}

/** This person changes things, now or once they are unlocked. Others see no action at all. */
export const acts = ({ access }: Desk) => access === "open" || access === "locked";
