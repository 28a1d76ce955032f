import type { Found } from "../../data/found";
import { usePoller } from "../../data/usePoller";
import { format } from "../../lib/address";
import { Time } from "../../parts/Time";
import { useSay } from "../../text/text";
import { FateText } from "../find/Fate";

/** When a schedule last published, and what each Channel has done with that job. */
export function LastTick({ topic, id, at }: { topic: string; id: string; at: number | undefined }) {
  const say = useSay();
  const { data } = usePoller<Found>(
    () => `api/v1/find?topic=${encodeURIComponent(topic)}&id=${id}`,
    (answer) => answer as Found,
  );
  const fates = data?.found[0]?.message.channels ?? [];
  return (
    <>
      <a href={format("find", { id })}>
        <Time at={at} />
      </a>
      {fates.map((fate) => (
        <div key={fate.channel}>
          {fate.channel === "" ? say("searchUnrouted") : fate.channel}: <FateText topic={topic} id={id} fate={fate} />
        </div>
      ))}
      {data !== null && fates.length === 0 && <div>{say(data.result === "no_longer_stored" ? "tickGone" : "tickUnknown")}</div>}
    </>
  );
}
