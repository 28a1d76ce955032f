import { Button, TextInput } from "@carbon/react";
import { useId, useState, type SyntheticEvent } from "react";
import { format, isTopicName, isUniqueId, jobId } from "../lib/address";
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

/** The same for a unique ID, which names a job only within its Topic. On that Topic's own page, `isTopicFixed` hides its field. */
export function UniqueSearchBox({ topic = "", uniqueId = "", isTopicFixed = false, onSearch }: { topic?: string; uniqueId?: string; isTopicFixed?: boolean; onSearch?: () => void }) {
  const say = useSay();
  const field = useId();
  const [shown, setShown] = useState({ topic, uniqueId });
  const [typed, setTyped] = useState(shown);
  const [isChecked, setChecked] = useState(uniqueId !== "");
  if (topic !== shown.topic || uniqueId !== shown.uniqueId) {
    setShown({ topic, uniqueId });
    setTyped({ topic, uniqueId });
    setChecked(uniqueId !== "");
  }
  const name = typed.topic.trim();
  const search = (event: SyntheticEvent) => {
    event.preventDefault();
    setChecked(true);
    if (!isTopicName(name) || !isUniqueId(typed.uniqueId)) return;
    location.assign(format("find", { topic: name, unique_id: typed.uniqueId }));
    onSearch?.();
  };
  const plain = { hideLabel: true, autoComplete: "off", spellCheck: false };
  return (
    <form className="message-search" onSubmit={search}>
      {!isTopicFixed && <TextInput {...plain} id={`${field}-topic`} labelText={say("topic")} placeholder={say("topic")} value={typed.topic} invalid={isChecked && !isTopicName(name)} invalidText={say("searchInvalidTopic")} onChange={(event) => setTyped({ ...typed, topic: event.target.value })} />}
      <TextInput {...plain} id={field} labelText={say("searchUniqueId")} placeholder={say("searchUniqueId")} value={typed.uniqueId} invalid={isChecked && !isUniqueId(typed.uniqueId)} invalidText={say("searchInvalidUniqueId")} onChange={(event) => setTyped({ ...typed, uniqueId: event.target.value })} />
      <Button type="submit" kind="tertiary" size="md" aria-label={say("searchUniqueButton")}>
        {say("searchButton")}
      </Button>
    </form>
  );
}
