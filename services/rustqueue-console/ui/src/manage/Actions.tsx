import { OverflowMenuVertical } from "@carbon/icons-react";
import { Menu, MenuItem } from "@carbon/react";
import { useState, type MouseEvent } from "react";
import type { Channel, Topic } from "../data/snapshot";
import { useSay, type Key } from "../text/text";
import { acts, useDesk } from "./desk";
import { isSettling } from "./jobs";
import { channelActions, topicActions } from "./menu";
import { isGrave, keyOf, nameOf, type Action, type ChangeRequest } from "./changeRequest";

type Span = [number, number];

/** Where the menu says something else than the dialog. */
const MENU: Partial<Record<Action, Key>> = { create: "createAgain", retry: "tryAgain" };

/** The menu of a Topic, or of one of its Channels. It stands there also while nothing can be done, so that no column comes and goes. */
export function Actions({ topic, channel = null }: { topic: Topic; channel?: Channel | null }) {
  const say = useSay();
  const desk = useDesk();
  const [at, setAt] = useState<{ x: Span; y: Span }>({ x: [0, 0], y: [0, 0] });
  if (!acts(desk)) return null;
  const { access, jobs, opened, open } = desk;
  const target = { topic: topic.name, channel: channel?.name ?? null };
  const name = nameOf(target);
  const key = keyOf(target);
  const actions = isSettling(jobs, target) ? [] : channel === null ? topicActions(topic) : channelActions(topic, channel);
  const isMine = opened?.kind === "menu" && opened.key === key;
  const label = access === "locked" ? say("locked") : say(actions.length === 0 ? "noAction" : "actionsFor", { name });
  const toggle = (event: MouseEvent<HTMLButtonElement>) => {
    if (isMine || actions.length === 0) {
      open(null);
      return;
    }
    const { left, right, top, bottom } = event.currentTarget.getBoundingClientRect();
    setAt({ x: [left, right], y: [top, bottom] });
    // Where the focus is when the menu opens, it is again when the menu or its dialog closes.
    event.currentTarget.focus();
    open({ kind: "menu", key });
  };
  return (
    <>
      <button
        type="button"
        className="icon"
        aria-haspopup="menu"
        aria-expanded={isMine}
        aria-disabled={actions.length === 0}
        disabled={access === "locked"}
        aria-label={label}
        title={label}
        onMouseDown={(event) => event.preventDefault()}
        onClick={toggle}
      >
        <OverflowMenuVertical />
      </button>
      <Menu target={document.getElementById("main-content") ?? document.body} label={label} open={isMine} x={at.x} y={at.y} onClose={() => open(null)}>
        {actions.map((action) => {
          const request: ChangeRequest = { ...target, action, ttl: topic.message_ttl_seconds };
          return (
            <MenuItem key={action} label={say(MENU[action] ?? `act_${action}`)} kind={isGrave(request) ? "danger" : "default"} onClick={() => open({ kind: "change", request })} />
          );
        })}
      </Menu>
    </>
  );
}
