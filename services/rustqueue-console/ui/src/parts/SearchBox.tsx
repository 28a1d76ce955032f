import { Button, TextInput } from "@carbon/react";
import { useId, useState, type SyntheticEvent } from "react";
import { format, jobId } from "../lib/address";
import { useSay } from "../text/text";

/** Leads to the page that finds a job by its ID. `onSearch` is also called if the address stays the same. */
export function SearchBox({ first = "", onSearch }: { first?: string; onSearch?: () => void }) {
  const say = useSay();
  const field = useId();
  const [text, setText] = useState(first);
  const [shown, setShown] = useState(first);
  const [invalid, setInvalid] = useState(first !== "" && jobId(first) === null);
  if (first !== shown) {
    setShown(first);
    setText(first);
  }
  const search = (event: SyntheticEvent) => {
    event.preventDefault();
    const id = jobId(text);
    setInvalid(id === null);
    if (id === null) return;
    location.assign(format("find", { id }));
    onSearch?.();
  };
  return (
    <form className="message-search" onSubmit={search}>
      <TextInput id={field} hideLabel labelText={say("searchId")} placeholder={say("searchId")} autoComplete="off" spellCheck={false} value={text} invalid={invalid} invalidText={say("searchInvalid")} onChange={(event) => setText(event.target.value)} />
      <Button type="submit" kind="tertiary" size="md">
        {say("searchButton")}
      </Button>
    </form>
  );
}
