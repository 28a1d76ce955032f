import { Button, TextInput } from "@carbon/react";
import { useEffect, useId, useState, type SubmitEvent } from "react";
import { refusal, type Refused } from "../data/http";
import { useFormat } from "../lib/useFormat";
import { Dialog } from "../parts/Dialog";
import { known, useSay } from "../text/text";
import { useDesk } from "./desk";
import { Outcome } from "./Outcome";
import type { Accepted } from "./jobs";
import { expected, isReady } from "./look";
import { Problem } from "./Problem";
import { isLocked } from "./session";
import { UnlockForm } from "./Unlock";
import { usePreview } from "./usePreview";
import { useTitle } from "./useTitle";
import { discarded, nameOf, requestBody, type ChangeRequest } from "./changeRequest";

interface Props {
  request: ChangeRequest;
  onBack: (() => void) | null;
  onClose: () => void;
}

/** Shows what the change does, for as long as it takes to decide, and asks for it. */
export function Confirm({ request, onBack, onClose }: Props) {
  const say = useSay();
  const id = useId();
  const { count, duration } = useFormat();
  const { session, access, left, accept } = useDesk();
  const title = useTitle(request);
  const { data: at, busy, refresh } = usePreview(session, request);
  const [text, setText] = useState("");
  const [spent, setSpent] = useState("");
  const [problem, setProblem] = useState<Refused | null>(null);
  const [applying, setApplying] = useState(false);
  const isUnlocked = access === "open";
  // Who has unlocked again gets new figures at once.
  useEffect(() => {
    if (isUnlocked) refresh();
  }, [isUnlocked, refresh]);

  if (!isUnlocked) {
    return (
      <Dialog title={title} step="locked" onClose={onClose}>
        <p>{say("lockedMeanwhile")}</p>
        <UnlockForm onCancel={onClose} />
      </Dialog>
    );
  }
  const typed = at === null ? expected(request) : at.typed;
  const preview = at?.preview ?? null;
  const ready = isReady(at, text, spent);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (preview === null || !ready || applying) return;
    setApplying(true);
    setProblem(null);
    const order = { ...requestBody(request), action_token: preview.action_token, confirmation: typed === null ? "" : text };
    session.ask("apply", order).then(
      (answer) => {
        accept(request, answer as Accepted);
        onClose();
      },
      (reason: unknown) => {
        // Its token is used up, whatever the reason was.
        setSpent(preview.action_token);
        setProblem(isLocked(reason) ? null : refusal(reason));
        setApplying(false);
        refresh();
      },
    );
  };
  const about = `about_${request.action}`;
  const ofKind = `${about}_${request.channel === null ? "topic" : "channel"}`;
  const lost = preview === null ? null : discarded(request, preview.impact);
  const act = say(`act_${request.action}`);
  const refused = isLocked(at?.refusal) ? null : (at?.refusal ?? null);
  return (
    <Dialog title={title} step={`${typed === null ? "" : "typed"} ${spent}`} isBusy={applying} onClose={onClose}>
      <form onSubmit={submit}>
        {known(about) && <p>{say(about)}</p>}
        {known(ofKind) && <p>{say(ofKind)}</p>}
        {at === null && <p className="empty">{say("looking")}</p>}
        {at !== null && preview !== null && <Outcome request={request} at={at} impact={preview.impact} />}
        {problem !== null && <Problem of={problem} silence="noAnswerToChange" />}
        {refused !== null && <Problem of={refused} />}
        {refused !== null && (
          <Button kind="ghost" size="sm" disabled={busy} onClick={refresh}>
            {say("tryAgain")}
          </Button>
        )}
        {typed !== null && (
          <TextInput id={id} data-first labelText={say("typeToConfirm", { text: typed })} autoComplete="off" spellCheck={false} value={text} onChange={(event) => setText(event.target.value)} />
        )}
        {left !== null && <p className="empty">{say("locksIn", { time: duration(left / 1000) })}</p>}
        <div className="dialog__buttons">
          {onBack !== null && (
            <Button kind="ghost" onClick={onBack}>
              {say("goBack")}
            </Button>
          )}
          <Button kind="secondary" data-first={typed === null ? true : undefined} onClick={onClose}>
            {say("cancel")}
          </Button>
          <Button type="submit" kind={typed === null ? "primary" : "danger"} disabled={!ready}>
            {lost === null ? say("actOnName", { act, name: nameOf(request) }) : say("actOnCount", { act, name: nameOf(request), count: count(lost) })}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
