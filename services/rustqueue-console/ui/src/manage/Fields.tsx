import { Button, Select, SelectItem, TextInput } from "@carbon/react";
import { useId, useState, type SubmitEvent } from "react";
import { Dialog } from "../parts/Dialog";
import { useSay } from "../text/text";
import { filled, hasPolicy, nameOf, type ChangeRequest } from "./changeRequest";
import { useTitle } from "./useTitle";

interface Props {
  first: ChangeRequest;
  /** As it was filled in before. */
  last: ChangeRequest;
  onDone: (request: ChangeRequest) => void;
  onClose: () => void;
}

/** A name for what is new, and how long a Topic's messages live. */
export function Fields({ first, last, onDone, onClose }: Props) {
  const say = useSay();
  const id = useId();
  const title = useTitle(first);
  const [name, setName] = useState(nameOf(last));
  const [seconds, setSeconds] = useState(last.ttl === null ? null : String(last.ttl));
  const isNew = nameOf(first) === "";
  const next = filled(first, name, seconds);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (next !== null) onDone(next);
  };
  return (
    <Dialog title={title} step="" onClose={onClose}>
      <form onSubmit={submit}>
        {isNew && (
          <TextInput id={`${id}name`} data-first labelText={say("name")} helperText={say("nameRule")} autoComplete="off" spellCheck={false} value={name} onChange={(event) => setName(event.target.value)} />
        )}
        {hasPolicy(first) && (
          <Select id={`${id}mode`} labelText={say("delivery")} value={seconds === null ? "reliable" : "live"} onChange={(event) => setSeconds(event.target.value === "live" ? "" : null)}>
            <SelectItem value="reliable" text={say("reliable")} />
            <SelectItem value="live" text={say("asLive")} />
          </Select>
        )}
        {seconds !== null && (
          <TextInput
            id={`${id}seconds`}
            data-first={isNew ? undefined : true}
            labelText={say("seconds")}
            helperText={say("secondsRule")}
            inputMode="numeric"
            autoComplete="off"
            value={seconds}
            onChange={(event) => setSeconds(event.target.value)}
          />
        )}
        <div className="dialog__buttons">
          <Button kind="secondary" data-first={isNew || seconds !== null ? undefined : true} onClick={onClose}>
            {say("cancel")}
          </Button>
          <Button type="submit" disabled={next === null}>
            {say("proceed")}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
