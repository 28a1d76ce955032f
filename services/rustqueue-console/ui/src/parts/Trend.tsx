import { ChartLine, Download, DataTable as List } from "@carbon/icons-react";
import { Button } from "@carbon/react";
import { Component, lazy, Suspense, useId, useMemo, useState, type ReactNode } from "react";
import { csv, save, time } from "../lib/csv";
import { points, rows, type Sample, type Series } from "../lib/trend";
import { useSay } from "../text/text";
import { Time } from "./Time";

// The chart library is larger than all the rest, so it comes by itself.
const Chart = lazy(() => import("./Chart"));

interface Props<Key extends string> {
  title: string;
  history: Sample<NoInfer<Key>>[];
  series: Series<Key>;
  leastSpanMs?: number;
  /** How a value is written. */
  write: (value: number) => string;
}

/** The last minutes as lines, as a table or as a file. */
export function Trend<Key extends string>({ title, history, series, write, leastSpanMs }: Props<Key>) {
  const say = useSay();
  const heading = useId();
  // The table is of the moment when it was asked for: nothing moves while it is read.
  const [listed, setListed] = useState<Sample<Key>[] | null>(null);
  const names = series.map(([name]) => name);
  const language = names.join();
  // The rest of a series never changes.
  // eslint-disable-next-line react-hooks/exhaustive-deps
  const drawn = useMemo(() => points(history, series, (name) => say("atLeastName", { name }), leastSpanMs), [history, language]);
  const download = () => save("trend.csv", csv([["time", ...series.map(([, key]) => key)], ...rows(history, series).map(([at, ...values]) => [time(at), ...values])]));
  return (
    <section className="panel trend" aria-labelledby={heading}>
      <div className="trend__head">
        <h2 id={heading}>{title}</h2>
        {history.length > 1 && (
          <div>
            <Button kind="ghost" size="sm" hasIconOnly renderIcon={listed === null ? List : ChartLine} iconDescription={say(listed === null ? "asTable" : "asChart")} onClick={() => setListed(listed === null ? history : null)} />
            <Button kind="ghost" size="sm" hasIconOnly renderIcon={Download} iconDescription={say("csv")} tooltipPosition="left" onClick={download} />
          </div>
        )}
      </div>
      {/* A keyboard scrolls it, too. */}
      <div className="trend__body" role="group" aria-labelledby={heading} tabIndex={listed === null ? undefined : 0}>
        {history.length < 2 && <p className="empty">{say("noTrend")}</p>}
        {listed !== null && <Listed samples={listed} series={series} names={names} write={write} />}
        {listed === null && history.length > 1 && (
          <Caught text={say("noChart")}>
            <Suspense>
              <Chart title={title} points={drawn} write={write} />
            </Suspense>
          </Caught>
        )}
      </div>
    </section>
  );
}

function Listed<Key extends string>({ samples, series, names, write }: { samples: Sample<NoInfer<Key>>[]; series: Series<Key>; names: string[]; write: (value: number) => string }) {
  const say = useSay();
  return (
    <table className="table">
      <thead>
        <tr>
          <th scope="col">{say("time")}</th>
          {names.map((name) => (
            <th key={name} scope="col" className="number">
              {name}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows(samples, series).map(([at, ...values]) => (
          <tr key={at}>
            <th scope="row">
              <Time at={at} />
            </th>
            {values.map((value, nth) => (
              <td key={names[nth]} className="number">
                {value === null ? "–" : write(value)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** When the library is not found, as after an upgrade of the Console, the rest of the page stays. */
class Caught extends Component<{ text: string; children: ReactNode }, { failed: boolean }> {
  override state = { failed: false };

  static getDerivedStateFromError = () => ({ failed: true });

  override render() {
    return this.state.failed ? <p className="empty">{this.props.text}</p> : this.props.children;
  }
}
