import { useCluster } from "../data/cluster";
import { moment } from "../lib/format";
import { usePreferences } from "../lib/preferences";

/** A moment as the person wants to read it, with the whole of it in UTC on pointing. */
export function Time({ at, withAge = false }: { at: number | string | null | undefined; withAge?: boolean }) {
  const { language, times } = usePreferences();
  const { now } = useCluster();
  const ms = typeof at === "string" ? Date.parse(at) : (at ?? NaN);
  if (Number.isNaN(ms)) return <>–</>;
  const iso = new Date(ms).toISOString();
  return (
    <time dateTime={iso} title={iso}>
      {moment(language, times, ms, now)}
      {withAge && times !== "relative" && ` (${moment(language, "relative", ms, now)})`}
    </time>
  );
}
