import { Button, Select, SelectItem, TextInput } from "@carbon/react";
import { useId, useState, type SubmitEvent } from "react";
import { jobId } from "../../../lib/address";
import { PERIODS, UNFILTERED, type Period, type View } from "../../../lib/failedJobs";
import { useSay } from "../../../text/text";

interface Props {
  view: View;
  onChange: (view: View) => void;
  onReload: () => void;
}

/** The list runs from the oldest failure to the newest, so a period is the way to see recent ones. An ID is looked for in every period. */
export function Filter({ view, onChange, onReload }: Props) {
  const say = useSay();
  const id = useId();
  const [text, setText] = useState(view.id);
  const [invalid, setInvalid] = useState(false);
  const type = (typed: string) => {
    setText(typed);
    setInvalid(false);
    if (typed === "" && view.id !== "") onChange(UNFILTERED);
  };
  const search = (event: SubmitEvent) => {
    event.preventDefault();
    const wanted = text.trim() === "" ? "" : jobId(text);
    setInvalid(wanted === null);
    if (wanted === null) return;
    onChange({ ...UNFILTERED, id: wanted });
    onReload();
  };
  const choose = (period: Period) => {
    setText("");
    setInvalid(false);
    onChange({ ...UNFILTERED, period });
  };
  return (
    <form className="failed__filter" onSubmit={search}>
      <div className="failed__search">
        <TextInput id={id} type="search" size="sm" hideLabel labelText={say("failedId")} placeholder={say("failedId")} autoComplete="off" spellCheck={false} value={text} invalid={invalid} invalidText={say("searchInvalid")} onChange={(event) => type(event.target.value)} />
        <Button type="submit" kind="tertiary" size="sm">
          {say("searchButton")}
        </Button>
      </div>
      <Select id={`${id}-period`} size="sm" hideLabel labelText={say("failedAt")} value={view.period} onChange={(event) => choose(event.target.value as Period)}>
        {(Object.keys(PERIODS) as Period[]).map((period) => (
          <SelectItem key={period} value={period} text={say(`failedPeriod_${period}`)} />
        ))}
      </Select>
      <Button kind="ghost" size="sm" onClick={onReload}>
        {say("failedReload")}
      </Button>
    </form>
  );
}
