import type { Anomaly } from "../data/snapshot";
import { format } from "../lib/address";
import { known, useSay } from "../text/text";
import { Command } from "./Command";

export function Anomalies({ of }: { of: readonly Anomaly[] }) {
  return (
    <ul className="anomalies">
      {of.map((anomaly) => (
        <Found key={`${anomaly.code} ${anomaly.subject} ${anomaly.fix ?? ""}`} anomaly={anomaly} />
      ))}
    </ul>
  );
}

function Found({ anomaly }: { anomaly: Anomaly }) {
  const say = useSay();
  const { topic, channel, code, subject, fix } = anomaly;
  const key = `anomaly_${code}`;
  const next = `next_${code}`;
  const about = topic != null ? format("topics", { topic, channel: channel ?? "" }) : code === "cluster_not_ready" ? null : format("brokers", { broker: subject });
  return (
    <li className={`anomaly anomaly--${anomaly.severity}`}>
      <strong>{known(key) ? say(key) : code}</strong> {about === null ? subject : <a href={about}>{subject}</a>}
      <p lang="en">{anomaly.detail}</p>
      {fix != null ? <Command about={known(next) ? say(next) : ""} line={fix} /> : known(next) && <p>{say(next)}</p>}
    </li>
  );
}
