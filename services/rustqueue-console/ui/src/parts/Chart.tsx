import { LineChart, ScaleTypes, type LineChartOptions } from "@carbon/charts";
import "@carbon/charts/styles.css";
import { useEffect, useRef, useState } from "react";
import { LOCALE } from "../lib/format";
import { usePreferences, type Language } from "../lib/preferences";
import { tickLabel, type Point } from "../lib/trend";
import { say } from "../text/text";

interface Props {
  title: string;
  points: Point[];
  /** How a value is written. */
  write: (value: number) => string;
}

/** Lines over time. While the pointer or the focus is in it, it stands still. */
export default function Chart({ title, points, write }: Props) {
  const { language, theme, times } = usePreferences();
  const holder = useRef<HTMLDivElement>(null);
  const chart = useRef<LineChart | null>(null);
  const [busy, setBusy] = useState(false);
  useEffect(() => {
    if (holder.current === null) return undefined;
    const made = new LineChart(holder.current, { data: [], options: options(title, language, theme === "dark", times === "utc", write) });
    chart.current = made;
    // The library gives each tick a label, which ARIA forbids without a role. The tick's text says the same.
    const labels = new MutationObserver((changes) => {
      for (const { target } of changes) if (target instanceof Element && target.matches(".tick")) target.removeAttribute("aria-label");
    });
    labels.observe(holder.current, { subtree: true, attributeFilter: ["aria-label"] });
    return () => {
      labels.disconnect();
      chart.current = null;
      made.destroy();
    };
    // `write` follows from the language.
    // eslint-disable-next-line react-hooks/exhaustive-deps
  }, [title, language, theme, times]);
  useEffect(() => {
    if (!busy) chart.current?.model.setData(points);
  }, [busy, points, title, language, theme, times]);
  return (
    <div
      role="group"
      aria-label={title}
      onPointerEnter={() => setBusy(true)}
      onPointerLeave={() => setBusy(false)}
      onFocus={() => setBusy(true)}
      onBlur={(event) => setBusy(event.currentTarget.contains(event.relatedTarget))}
    >
      <div ref={holder} />
    </div>
  );
}

function options(title: string, language: Language, dark: boolean, utc: boolean, write: (value: number) => string): LineChartOptions {
  const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "short", ...(utc ? { timeZone: "UTC" } : {}) });
  return {
    accessibility: { svgAriaLabel: title },
    theme: dark ? "g100" : "g10",
    height: "260px",
    animations: false,
    curve: "curveMonotoneX",
    points: { enabled: false },
    axes: {
      left: { mapsTo: "value", includeZero: true, ticks: { number: 4, formatter: (value: number | Date) => tickLabel(Number(value), write) } },
      bottom: { mapsTo: "date", scaleType: ScaleTypes.TIME, ticks: { number: 5, formatter: (value: number | Date) => clock.format(Number(value)) } },
    },
    tooltip: {
      valueFormatter: (value: unknown) => (value instanceof Date ? clock.format(value) : write(Number(value))),
      // The library has no option for what it calls an axis without a title.
      customHTML: (_: unknown, html: string) => html.replace("x-value", say(language, "time")).replace("y-value", title),
    },
    legend: { alignment: "left", truncation: { type: "none" } },
    locale: { code: LOCALE[language], translations: { group: say(language, "series"), total: say(language, "sum") } },
    // Its buttons cannot be reached by everybody; those of Trend.tsx can.
    toolbar: { enabled: false },
  };
}
