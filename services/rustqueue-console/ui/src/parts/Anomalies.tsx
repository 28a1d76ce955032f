import { Button } from "@carbon/react";
import { useState } from "react";
import { useSnapshot } from "../data/cluster";
import type { Anomaly } from "../data/snapshot";
import { format } from "../lib/address";
import { adviceOf } from "../lib/diagnoses";
import { usePreferences } from "../lib/preferences";
import { useFormat } from "../lib/useFormat";
import { known, useSay } from "../text/text";
import { chineseWarning } from "../text/topicsFile";
import { Command } from "./Command";
import { useFigure } from "./Count";
import { Reported, Sentence, Verbatim } from "./Words";

/** Their title and their figures say everything, so the page can do without the Console's sentence. */
const OF_WAITING = ["no_consumer", "no_channel", "paused", "backlog_growing"];
const OF_CLUSTER = ["cluster_not_ready", "publishes_refused", "discovery_unreachable"];
const SHOWN_AT_FIRST = 5;
const LISTED_PER_KIND = 20; // The Console keeps no more.

/** `brief`: the page has the figures itself, and newer ones. `why` is the live reason that it shows above. */
export function Anomalies({ of, brief = false, why }: { of: readonly Anomaly[]; brief?: boolean; why?: string | undefined }) {
  const say = useSay();
  const { count } = useFormat();
  const [showsAll, setShowsAll] = useState(false);
  const isCut = of.some(({ code }) => of.filter((other) => other.code === code && other.topic != null).length === LISTED_PER_KIND);
  return (
    <>
      <ul className="anomalies">
        {of.slice(0, showsAll ? undefined : SHOWN_AT_FIRST).map((anomaly, index) => (
          <Found key={`${anomaly.code} ${anomaly.subject} ${anomaly.fix ?? String(index)}`} anomaly={anomaly} brief={brief} why={why} />
        ))}
      </ul>
      {isCut && <p className="empty">{say("anomaliesCut", { count: count(LISTED_PER_KIND) })}</p>}
      {of.length > SHOWN_AT_FIRST && (
        <Button kind="ghost" size="sm" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? say("showFewer") : say("showAll", { count: count(of.length) })}
        </Button>
      )}
    </>
  );
}

function Found({ anomaly, brief, why }: { anomaly: Anomaly; brief: boolean; why: string | undefined }) {
  const say = useSay();
  const { count, duration } = useFormat();
  const { topic, code, subject } = anomaly;
  const key = `anomaly_${code}`;
  const about = placeOf(anomaly);
  // Without a last resort, "no consumer" has a cause that only its sentence explains.
  const waits = OF_WAITING.includes(code) && !(code === "no_consumer" && anomaly.last_resort == null);
  const owner = useSnapshot().topics.find((each) => each.name === topic);
  const figure = useFigure(owner?.missing == null);
  return (
    <li className={`anomaly anomaly--${anomaly.severity}`}>
      <strong>{known(key) ? say(key) : code}</strong> {about === null ? code === "cluster_not_ready" && subject : <a href={about}>{subject}</a>}
      {waits && !brief && <p>{say("waitFor", { count: figure(anomaly.count, count), time: duration(anomaly.seconds) })}</p>}
      {!waits && <Detail anomaly={anomaly} />}
      <Advice anomaly={anomaly} why={why} />
    </li>
  );
}

function placeOf({ code, topic, channel, subject }: Anomaly): string | null {
  // Its subject is only the first of the home's Topics.
  if (code === "home_unavailable") return format("topics", { only: "closed" });
  if (topic != null) return format("topics", { topic, channel: channel ?? "" });
  return OF_CLUSTER.includes(code) ? null : format("brokers", { broker: subject });
}

function Detail({ anomaly: { code, detail, detail_zh, quote } }: { anomaly: Anomaly }) {
  const { language } = usePreferences();
  const say = useSay();
  if (language === "zh" && quote !== null && code.startsWith("topics_file_")) {
    const warning = chineseWarning(quote);
    if (warning !== null) return <p>{`${detail_zh}：${warning}。`}</p>;
    return (
      <p>
        {`${detail_zh}。${say("ownMessage")}`}
        <Verbatim text={quote} />
      </p>
    );
  }
  const chinese = detail_zh === "" ? "" : detail_zh + (quote === null ? "。" : "：");
  return (
    <p>
      <Sentence text={language === "zh" ? chinese : detail.charAt(0).toUpperCase() + detail.slice(1)} />
      {language === "zh" && <Reported text={quote} />}
    </p>
  );
}

/** What to do, the harmless step first. */
export function Advice({ anomaly, why }: { anomaly: Anomaly; why?: string | undefined }) {
  const say = useSay();
  const { fix, last_resort } = anomaly;
  const next = adviceOf(anomaly, why);
  return (
    <>
      {fix != null ? <Command about={next === null ? "" : say(next)} line={fix} /> : next !== null && <p>{say(next)}</p>}
      {last_resort != null && <Command about={say("lastResort")} line={last_resort} />}
    </>
  );
}
