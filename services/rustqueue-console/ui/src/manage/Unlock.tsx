import { Button, TextInput } from "@carbon/react";
import { useId, useState, type SubmitEvent } from "react";
import { refusal, type Refused } from "../data/http";
import { Dialog } from "../parts/Dialog";
import { useSay } from "../text/text";
import { useDesk } from "./desk";
import { Problem } from "./Problem";

export function UnlockDialog() {
  const say = useSay();
  const { open, access } = useDesk();
  const close = () => open(null);
  return (
    <Dialog title={say("unlockTitle")} step="" onClose={close}>
      <p>{say(access === "absent" ? "failedUnlockAbout" : "unlockAbout")}</p>
      <UnlockForm onDone={close} onCancel={close} />
    </Dialog>
  );
}

/** The name of the queue is typed, so that nobody changes another one by mistake. */
export function UnlockForm({ onDone, onCancel }: { onDone?: () => void; onCancel: () => void }) {
  const say = useSay();
  const id = useId();
  const { session, status } = useDesk();
  const [text, setText] = useState("");
  const [problem, setProblem] = useState<Refused | null>(null);
  const wanted = status?.confirmation ?? "";
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    session.unlock(text).then(onDone, (reason: unknown) => setProblem(refusal(reason)));
  };
  return (
    <form onSubmit={submit}>
      <TextInput id={id} data-first labelText={say("typeToUnlock", { text: wanted })} autoComplete="off" spellCheck={false} value={text} warn={!wanted.startsWith(text)} warnText={say("notTheName", { text: wanted })} onChange={(event) => setText(event.target.value)} />
      {problem !== null && <Problem of={problem} />}
      <div className="dialog__buttons">
        <Button kind="secondary" onClick={onCancel}>
          {say("cancel")}
        </Button>
        <Button type="submit" disabled={text !== wanted}>
          {say("unlock")}
        </Button>
      </div>
    </form>
  );
}
