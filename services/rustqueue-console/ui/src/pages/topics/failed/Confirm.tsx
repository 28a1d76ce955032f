import { Button, TextInput } from "@carbon/react";
import { useEffect, useId, useRef, useState, type SubmitEvent } from "react";
import type { FailedAction, FailedChange, FailedPreview } from "../../../data/failedJobs";
import { refusal, type Refused } from "../../../data/http";
import type { Pick, Target } from "../../../lib/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { useDesk } from "../../../manage/desk";
import { Problem } from "../../../manage/Problem";
import { isLocked } from "../../../manage/session";
import { UnlockForm } from "../../../manage/Unlock";
import { Dialog } from "../../../parts/Dialog";
import { useSay } from "../../../text/text";
import { MissingBrokers } from "./Notes";

export interface Order {
  action: FailedAction;
  /** Null for all. */
  jobs: readonly Pick[] | null;
  /** How many the list had when the button was pressed. */
  listed: number;
}

interface Props {
  target: Target;
  order: Order;
  onStarted: (change: FailedChange) => void;
  onClose: () => void;
}

/** Asks to unlock if that is needed, and then shows the preview. A preview belongs to its session, so each unlock gets a new one. */
export function Confirm(props: Props) {
  const say = useSay();
  const { letters: access, status } = useDesk();
  const [attempt, setAttempt] = useState(0);
  const [wasLocked, setWasLocked] = useState(false);
  if (access !== "open" && !wasLocked) setWasLocked(true);
  const title = say(`failedAsk_${props.order.action}`, { name: `${props.target.topic}/${props.target.channel}` });
  if (access === "open") return <Previewed key={`${status?.csrf_token ?? ""} ${attempt}`} {...props} title={title} isLate={wasLocked || attempt > 0} onAgain={() => setAttempt(attempt + 1)} />;
  return (
    <Dialog title={title} step="locked" onClose={props.onClose}>
      <p>{say("failedUnlockAbout")}</p>
      <UnlockForm onCancel={props.onClose} />
    </Dialog>
  );
}

/** A preview that `isLate`, as after an unlock, could take in jobs that have failed since the button was pressed. It must not. */
function Previewed({ target: { topic, channel }, order, title, isLate, onStarted, onClose, onAgain }: Props & { title: string; isLate: boolean; onAgain: () => void }) {
  const say = useSay();
  const id = useId();
  const { count } = useFormat();
  const { session } = useDesk();
  const [preview, setPreview] = useState<FailedPreview | null>(null);
  const [problem, setProblem] = useState<Refused | null>(null);
  const [text, setText] = useState("");
  const [applying, setApplying] = useState(false);
  const isSent = useRef(false);
  const { action, jobs } = order;
  useEffect(() => {
    const which = jobs === null ? { all: true } : { ids: jobs.map((job) => job.id), job_ids: jobs.map((job) => job.shown) };
    session.ask("dead-letters/preview", { action, topic, channel, ...which }).then(
      (answer) => setPreview(answer as FailedPreview),
      (reason: unknown) => setProblem(isLocked(reason) ? null : refusal(reason)),
    );
  }, [session, action, topic, channel, jobs]);

  const hasGrown = isLate && jobs === null && preview !== null && preview.total > order.listed;
  const typed = hasGrown ? null : (preview?.confirmation_required ?? null);
  const ready = preview?.action_token != null && !hasGrown && text === (typed ?? "");
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (!ready || isSent.current) return;
    isSent.current = true;
    setApplying(true);
    setProblem(null);
    session.ask("dead-letters/apply", { action_token: preview.action_token, confirmation: text }).then(
      (answer) => onStarted((answer as { change: FailedChange }).change),
      (reason: unknown) => {
        isSent.current = false;
        setApplying(false);
        setProblem(isLocked(reason) ? null : refusal(reason));
      },
    );
  };
  const total = count(preview?.total ?? 0);
  return (
    <Dialog title={title} step={typed === null ? "" : "typed"} isBusy={applying} onClose={onClose}>
      <form onSubmit={submit}>
        {preview === null && problem === null && <p className="empty">{say("looking")}</p>}
        {hasGrown && <p className="warning">{say("failedHasGrown")}</p>}
        {preview !== null && !hasGrown && <p>{preview.total === 0 ? say("failedNothing") : say(`failedAbout_${action}`, { count: total })}</p>}
        {preview !== null && preview.total > 0 && jobs === null && !hasGrown && <p>{say("failedAboutAll")}</p>}
        {jobs !== null && (
          <p className="failed__ids">
            {jobs.map((job) => (
              <kbd key={job.id}>{job.shown} </kbd>
            ))}
          </p>
        )}
        {preview !== null && (jobs === null || preview.total < jobs.length) && <MissingBrokers of={preview.missing_brokers} />}
        {problem !== null && <Problem of={problem} silence={preview === null ? "failedNoResponse" : "failedNoResponseToChange"} />}
        {problem !== null && (preview === null || problem.code === "E_ACTION_TOKEN_EXPIRED") && (
          <Button kind="ghost" size="sm" onClick={onAgain}>
            {say("tryAgain")}
          </Button>
        )}
        {typed !== null && <TextInput id={id} data-first labelText={say("typeToConfirm", { text: typed })} autoComplete="off" spellCheck={false} value={text} onChange={(event) => setText(event.target.value)} />}
        <div className="dialog__buttons">
          <Button kind="secondary" data-first={typed === null ? true : undefined} onClick={onClose}>
            {say("cancel")}
          </Button>
          <Button type="submit" kind={action === "discard" ? "danger" : "primary"} dangerDescription="" disabled={!ready}>
            {preview === null ? say(`failedVerb_${action}`) : say(`failedDo_${action}`, { count: total })}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
