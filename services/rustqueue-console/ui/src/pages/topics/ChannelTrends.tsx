import type { Watched } from "../../lib/channelHistory";
import { useFormat } from "../../lib/useFormat";
import { Trend } from "../../parts/Trend";
import { useSay } from "../../text/text";

/** The lines begin when the page is opened, so their axis begins short. */
const LEAST_SPAN_MS = 4 * 60_000;

export function ChannelTrends({ of }: { of: Watched }) {
  const say = useSay();
  const { short, rate } = useFormat();
  return (
    <div className="columns">
      <Trend title={say("backlog")} history={of.backlog} series={[[say("waiting"), "waiting"]]} write={short} leastSpanMs={LEAST_SPAN_MS} />
      <Trend
        title={say("outcomes")}
        history={of.rates}
        series={[
          [say("finished"), "finished"],
          [say("requeued"), "requeued"],
          [say("timedOut"), "timed_out"],
          [say("letters"), "dead_letters"],
        ]}
        write={rate}
        leastSpanMs={LEAST_SPAN_MS}
      />
    </div>
  );
}
