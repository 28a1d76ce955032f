import type { ErrorGroup, FailedPage } from "../../../data/failedJobs";
import { useFormat } from "../../../lib/useFormat";
import { Time } from "../../../parts/Time";
import { useSay } from "../../../text/text";
import { ErrorText } from "./Quoted";

interface Props {
  of: FailedPage;
  chosen: ErrorGroup | null;
  onChoose: (group: ErrorGroup | null) => void;
}

/** The errors of a search, the most frequent first. Choosing one narrows the list to it, and choosing it again undoes that. */
export function Groups({ of: { groups = [], ungrouped = 0 }, chosen, onChoose }: Props) {
  const say = useSay();
  const { count } = useFormat();
  // The chosen one stays after its last job has gone, as the way back.
  const shown = chosen === null ? groups : [groups.find((group) => group.id === chosen.id) ?? { ...chosen, count: 0 }];
  if (shown.length === 0) return null;
  return (
    <>
      <ul className="failed__groups" aria-label={say("failedGroups")}>
        {shown.map((group) => (
          <li key={group.id}>
            <button type="button" aria-pressed={chosen !== null} onClick={() => onChoose(chosen === null ? group : null)}>
              <strong>{count(group.count)}</strong>
              <ErrorText of={group} />
              <small>
                {chosen === null ? <>{say("failedLastAt")} <Time at={group.last_failed_at_ms} /></> : say("failedAllGroups")}
              </small>
            </button>
          </li>
        ))}
      </ul>
      {chosen === null && ungrouped > 0 && <p className="empty">{say("failedUngrouped", { count: count(ungrouped) })}</p>}
    </>
  );
}
