import { Button } from "@carbon/react";
import type { FailedAction } from "../../../data/failedJobs";
import type { Pick } from "../../../lib/failedJobs";
import { useSay } from "../../../text/text";
import type { Order } from "./Confirm";
import { PICKS_MAX } from "./usePicks";

interface Props {
  chosen: readonly Pick[];
  /** What "all" acts on; null if there is nothing. */
  all: Omit<Order, "action"> | null;
  isFiltered: boolean;
  isBusy: boolean;
  onOrder: (order: Order) => void;
  onClear: () => void;
}

export function Buttons({ chosen, all, isFiltered, isBusy, onOrder, onClear }: Props) {
  const say = useSay();
  const selected = chosen.length === 0 ? null : pickedOrder(chosen);
  const button = (action: FailedAction, text: "failedChosen" | "failedAll" | "failedMatches", what: Props["all"]) => (
    <Button size="sm" kind={action === "discard" ? "danger--tertiary" : text === "failedChosen" ? "primary" : "tertiary"} dangerDescription="" disabled={isBusy || what === null} onClick={() => what !== null && onOrder({ action, ...what })}>
      {say(`${text}_${action}`)}
    </Button>
  );
  return (
    <div className="failed__buttons">
      <div>
        {button("retry", "failedChosen", selected)}
        {button("discard", "failedChosen", selected)}
        <small role="status">{chosen.length > 0 && say(chosen.length < PICKS_MAX ? "failedSelected" : "failedSelectedMost", { count: chosen.length })}</small>
        {chosen.length > 0 && (
          <Button size="sm" kind="ghost" onClick={onClear}>
            {say("failedClear")}
          </Button>
        )}
      </div>
      <div>
        {button("retry", isFiltered ? "failedMatches" : "failedAll", all)}
        {button("discard", isFiltered ? "failedMatches" : "failedAll", all)}
      </div>
    </div>
  );
}

export function pickedOrder(jobs: readonly Omit<Pick, "view">[]): Omit<Order, "action"> {
  const shown = jobs.map((job) => job.shown);
  return { which: { ids: jobs.map((job) => job.id), job_ids: shown }, jobs: shown };
}
