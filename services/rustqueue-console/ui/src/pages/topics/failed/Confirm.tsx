import { Button, TextInput } from "@carbon/react";
import { useEffect, useId, useRef, useState, type SubmitEvent } from "react";
import type { FailedChange, FailedPreview } from "../../../data/failedJobs";
import { refusal, type Refused } from "../../../data/http";
import type { Target, View } from "../../../lib/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { useDesk } from "../../../manage/desk";
import { Problem } from "../../../manage/Problem";
import { isLocked } from "../../../manage/session";
import { UnlockForm } from "../../../manage/Unlock";
import { Dialog } from "../../../parts/Dialog";
import { Facts } from "../../../parts/Panel";
import { useSay } from "../../../text/text";
import { MissingBrokers } from "./Notes";
import { ErrorText } from "./Quoted";

export interface Order {
  action: FailedChange["action"];
  /** How the preview's request names the jobs. It is fixed when the button is pressed. */
  which: object;
  /** Their IDs as the page shows them. Null for all of `view`. */
  jobs: readonly string[] | null;
  view?: View;
}

interface Props {
  target: Target;
  order: Order;
  onStarted: (change: FailedChange) => void;
  onClose: () => void;
}

/** The filter that "all" is limited to. */
function Narrowed({ view: { error, group, period } }: { view: View }) {
  const say = useSay();
  return (
    <Facts
      of={[
        [say("failedErrorContains"), error === "" ? null : <ErrorText key="part" of={{ error }} />],
        [say("failedError"), group === null ? null : <ErrorText key="group" of={group} />],
        [say("failedAt"), period === "all" ? null : say(`failedPeriod_${period}`)],
      ]}
    />
  );
}

/** Asks to unlock if that is needed, and then shows the preview. A preview belongs to its session, so each unlock gets a new one. */
export function Confirm(props: Props) {
  const say = useSay();
  const { letters: access, status } = useDesk();
  const [attempt, setAttempt] = useState(0);
  const title = say(`failedAsk_${props.order.action}`, { name: `${props.target.topic}/${props.target.channel}` });
  if (access === "open") return <Previewed key={`${status?.csrf_token ?? ""} ${attempt}`} {...props} title={title} onAgain={() => setAttempt(attempt + 1)} />;
  return (
    <Dialog title={title} step="locked" onClose={props.onClose}>
      <p>{say("failedUnlockAbout")}</p>
      <UnlockForm onCancel={props.onClose} />
    </Dialog>
  );
}

function Previewed({ target: { topic, channel }, order, title, onStarted, onClose, onAgain }: Props & { title: string; onAgain: () => void }) {
  const say = useSay();
  const id = useId();
  const { count } = useFormat();
  const { session } = useDesk();
  const [preview, setPreview] = useState<FailedPreview | null>(null);
  const [problem, setProblem] = useState<Refused | null>(null);
  const [text, setText] = useState("");
  const [applying, setApplying] = useState(false);
  const isSent = useRef(false);
  const { action, which, jobs, view } = order;
  useEffect(() => {
    session.ask("dead-letters/preview", { action, topic, channel, ...which }).then(
      (answer) => setPreview(answer as FailedPreview),
      (reason: unknown) => setProblem(isLocked(reason) ? null : refusal(reason)),
    );
  }, [session, action, topic, channel, which]);

  const typed = preview?.confirmation_required ?? null;
  const ready = preview?.action_token != null && text === (typed ?? "");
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
        {preview !== null && <p>{preview.total === 0 ? say("failedNothing") : say(`failedAbout_${action}`, { count: total })}</p>}
        {preview !== null && preview.total > 0 && jobs === null && <p>{say("failedAboutAll")}</p>}
        {view !== undefined && <Narrowed view={view} />}
        {jobs !== null && (
          <p className="failed__ids">
            {jobs.map((job) => (
              <kbd key={job}>{job} </kbd>
            ))}
          </p>
        )}
        {preview !== null && (jobs === null || preview.total < jobs.length) && <MissingBrokers of={preview.missing_brokers} />}
        {problem !== null && <Problem of={problem} silence={preview === null ? "noResponse" : "failedNoResponseToChange"} />}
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
          <Button type="submit" kind={action === "discard" || action === "skip" ? "danger" : "primary"} dangerDescription="" disabled={!ready}>
            {preview === null ? say(`failedVerb_${action}`) : say(`failedDo_${action}`, { count: total })}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
