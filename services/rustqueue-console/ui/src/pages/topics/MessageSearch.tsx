import { Button, TextInput } from "@carbon/react";
import { useId, useRef, useState, type SyntheticEvent } from "react";
import type { Fate, Found } from "../../data/found";
import { get, refusal } from "../../data/http";
import { Facts, Panel } from "../../parts/Panel";
import { Time } from "../../parts/Time";
import { known, useSay, type Say } from "../../text/text";

const named = (say: Say, prefix: string, code: string) => {
  const key = prefix + code;
  return known(key) ? say(key) : code;
};

/** Finds one message of a Topic by its id, and shows what each Channel has done with it. */
export function MessageSearch({ topic }: { topic: string }) {
  const say = useSay();
  const field = useId();
  const [text, setText] = useState("");
  const [invalid, setInvalid] = useState(false);
  const [answer, setAnswer] = useState<Found | null>(null);
  const latest = useRef<AbortController | null>(null);
  const search = (event: SyntheticEvent) => {
    event.preventDefault();
    latest.current?.abort();
    const id = text.trim().toLowerCase();
    const valid = /^[0-9a-f]{16}$/.test(id);
    setInvalid(!valid);
    setAnswer(valid ? { result: "asking", found: [], errors: [] } : null);
    if (!valid) return;
    latest.current = new AbortController();
    const { signal } = latest.current;
    const show = (found: Found) => {
      if (!signal.aborted) setAnswer(found);
    };
    get(`api/v1/find?topic=${encodeURIComponent(topic)}&id=${id}`, signal).then(
      (found) => show(found as Found),
      (reason: unknown) => show({ result: "failed", found: [], errors: [refusal(reason).message] }),
    );
  };
  return (
    <Panel title={say("searchTitle")}>
      <form className="message-search" onSubmit={search}>
        <TextInput id={field} hideLabel labelText={say("searchId")} placeholder={say("searchId")} autoComplete="off" spellCheck={false} value={text} invalid={invalid} invalidText={say("searchInvalid")} onChange={(event) => setText(event.target.value)} />
        <Button type="submit" kind="tertiary" size="md">
          {say("searchButton")}
        </Button>
      </form>
      <div aria-live="polite">
        {answer !== null && answer.result !== "found" && <p className="message-search">{named(say, "search_", answer.result)}</p>}
        {answer?.errors.map((error) => (
          <p key={error} className="message-search">
            {error}
          </p>
        ))}
        {answer?.found.map(({ broker, message }) => (
          <Facts
            key={broker}
            of={[
              [say("searchId"), `${message.id} (${broker})`],
              [say("searchPublished"), message.published_at_ms === undefined ? null : <Time key="at" at={message.published_at_ms} />],
              ...message.channels.map((fate) => [fate.channel === "" ? say("searchUnrouted") : fate.channel, <FateText key={fate.channel} fate={fate} />] as const),
            ]}
          />
        ))}
      </div>
    </Panel>
  );
}

function FateText({ fate }: { fate: Fate }) {
  const say = useSay();
  // The Broker calls a cancelled job finished, as older clients expect.
  const shown = (state: string) => named(say, "searchState_", fate.cancelled === true && state.startsWith("finished") ? "cancelled" : state);
  const details = [
    fate.cause === undefined ? "" : named(say, "searchCause_", fate.cause),
    fate.attempts === undefined ? "" : say("searchDeliveries", { count: fate.attempts }),
    fate.letter_id === undefined ? "" : say("searchLetter", { id: fate.letter_ids?.join(", ") ?? fate.letter_id }),
    fate.redriven_id === undefined ? "" : say("searchRedriven", { id: fate.redriven_id }),
    fate.redriven_state === undefined ? "" : shown(fate.redriven_state),
    fate.holder ?? "",
  ];
  return (
    <>
      {shown(fate.state)} {fate.state === "deferred" && <Time at={fate.due_at_ms} />}
      {details.map((detail) => (detail === "" ? "" : ` · ${detail}`)).join("")} {fate.redriven_state === "deferred" && <Time at={fate.due_at_ms} />}
    </>
  );
}
