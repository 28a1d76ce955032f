import { useSay } from "../text/text";
import { nameOf, type ChangeRequest } from "./changeRequest";

/** "Delete Topic orders". */
export function useTitle(request: ChangeRequest): string {
  const say = useSay();
  const kind = say(request.channel === null ? "topic" : "channel");
  return say("actOn", { act: say(`act_${request.action}`), kind, name: nameOf(request) }).trim();
}
