import { Search, SelectableTag } from "@carbon/react";
import { useEffect, type ReactNode } from "react";
import { useSnapshot } from "../../data/cluster";
import { chips, CHIPS, toggled } from "../../lib/find";
import { replace, useAddress } from "../../lib/useAddress";
import { useFormat } from "../../lib/useFormat";
import { announce } from "../../parts/announce";
import { useSay, type Key } from "../../text/text";

const NAMES = { backlog: "chipBacklog", paused: "chipPaused", unread: "chipUnread", closed: "chipClosed", failed: "chipFailed", starred: "chipStarred" } satisfies Record<string, Key>;

/** Words and chips, and how many of all match. `asked` is what `found` answers: "WORDS|CHIPS". */
export function Finder({ asked, found, all, children }: { asked: string; found: number; all: number; children: ReactNode }) {
  const say = useSay();
  const { count } = useFormat();
  const { query } = useAddress();
  const { management, homes } = useSnapshot();
  const on = chips(query.only);
  const result = say("matches", { count: count(found), all: count(all) });
  useEffect(() => {
    // Once the person has stopped typing, and not for figures that change by themselves.
    if (asked === "|") return undefined;
    const timer = setTimeout(() => announce(result), 500);
    return () => clearTimeout(timer);
    // eslint-disable-next-line react-hooks/exhaustive-deps
  }, [asked]);
  return (
    <div className="finder">
      <Search size="md" labelText={say("find")} placeholder={say("find")} closeButtonLabelText={say("clear")} value={query.q ?? ""} onChange={(event) => replace({ q: event.target.value, page: "" })} />
      <div className="finder__chips" role="group" aria-label={say("only")}>
        {CHIPS.filter((chip) => (chip !== "failed" || management.enabled) && (chip !== "closed" || homes.length > 0)).map((chip) => (
          <SelectableTag key={chip} size="md" text={say(NAMES[chip])} selected={on.includes(chip)} onChange={() => replace({ only: toggled(on, chip), page: "" })} />
        ))}
      </div>
      <p className="finder__count">{result}</p>
      {children}
    </div>
  );
}
