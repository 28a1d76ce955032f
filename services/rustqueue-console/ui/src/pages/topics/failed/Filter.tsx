import { Button, Select, SelectItem, TextInput } from "@carbon/react";
import { useId, useState, type SubmitEvent } from "react";
import { jobId } from "../../../lib/address";
import { PERIODS, UNFILTERED, type Period, type View } from "../../../lib/failedJobs";
import { useSay, type Key } from "../../../text/text";

/** A Broker keeps no more of an error. */
const ERROR_BYTES_MAX = 256;

interface Props {
  view: View;
  /** Errors can be searched only where they may be shown. */
  errors: "off" | "locked" | "shown";
  onChange: (view: View) => void;
  onReload: () => void;
}

/** One box takes an ID or a part of an error. The list runs from the oldest failure to the newest, so a period is the way to see recent ones. */
export function Filter({ view, errors, onChange, onReload }: Props) {
  const say = useSay();
  const id = useId();
  const sought = view.id || view.error;
  const [typed, setTyped] = useState<{ over: string; text: string; fault: Key | null }>({ over: sought, text: sought, fault: null });
  // A link or the Back button changes the view too.
  if (typed.over !== sought) setTyped({ over: sought, text: sought, fault: null });
  const narrow = (change: Partial<View>) => onChange({ ...view, id: "", cursors: [], ...change });
  const type = (text: string) => {
    setTyped({ ...typed, text, fault: null });
    if (text === "" && sought !== "") narrow({ error: "" });
  };
  const search = (event: SubmitEvent) => {
    event.preventDefault();
    const error = typed.text.trim();
    const job = jobId(error);
    const fault = job !== null || error === "" ? null : faultOf(error, errors);
    setTyped({ ...typed, fault });
    if (fault !== null) return;
    if (job === null) narrow({ error, group: null });
    else onChange({ ...UNFILTERED, id: job });
    onReload();
  };
  const label = say(errors === "off" ? "failedId" : "failedIdOrError");
  return (
    <form className="failed__filter" onSubmit={search}>
      <div className="failed__search">
        <TextInput id={id} type="search" size="sm" hideLabel labelText={label} placeholder={label} autoComplete="off" spellCheck={false} value={typed.text} invalid={typed.fault !== null} invalidText={say(typed.fault ?? "searchInvalid")} onChange={(event) => type(event.target.value)} />
        <Button type="submit" kind="tertiary" size="sm">
          {say("searchButton")}
        </Button>
      </div>
      <Select id={`${id}-period`} size="sm" hideLabel labelText={say("failedAt")} value={view.period} onChange={(event) => narrow({ period: event.target.value as Period })}>
        {(Object.keys(PERIODS) as Period[]).map((period) => (
          <SelectItem key={period} value={period} text={say(`failedPeriod_${period}`)} />
        ))}
      </Select>
      {errors === "shown" && (
        <Button kind="ghost" size="sm" onClick={() => narrow({ isGrouped: !view.isGrouped, group: null })}>
          {say(view.isGrouped ? "failedUngroup" : "failedGroup")}
        </Button>
      )}
      <Button kind="ghost" size="sm" onClick={onReload}>
        {say("failedReload")}
      </Button>
    </form>
  );
}

function faultOf(error: string, errors: Props["errors"]): Key | null {
  if (errors !== "shown") return errors === "off" ? "searchInvalid" : "failedSearchLocked";
  return new TextEncoder().encode(error).length > ERROR_BYTES_MAX ? "failedSearchTooLong" : null;
}
