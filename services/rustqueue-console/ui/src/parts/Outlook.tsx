import type { Channel } from "../data/snapshot";
import { outlook } from "../lib/outlook";
import { useFormat } from "../lib/useFormat";
import { useSay } from "../text/text";

/** "empty in about 12 min", "growing 300/s", "standing still". */
export function Outlook({ of }: { of: Channel }) {
  const say = useSay();
  const { rate, duration } = useFormat();
  const there = outlook(of);
  switch (there.kind) {
    case "growing":
      return say("growing", { rate: rate(there.perSecond) });
    case "emptying":
    case "emptyingExceptDeferred":
      return say(there.kind, { time: duration(there.seconds) });
    case "still":
      return say("still");
    default:
      return "–";
  }
}
