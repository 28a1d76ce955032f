import { useMemo } from "react";
import * as format from "./format";
import { usePreferences } from "./preferences";

/** The functions of format.ts in the language that was chosen. */
export function useFormat() {
  const { language } = usePreferences();
  return useMemo(
    () => ({
      count: (value: number) => format.count(language, value),
      short: (value: number) => format.short(language, value),
      rate: (value: number) => format.rate(language, value),
      percent: (value: number) => format.percent(language, value),
      duration: (seconds: number) => format.duration(language, seconds),
      jobTime: (ms: number) => format.jobTime(language, ms),
      bytes: format.bytes,
    }),
    [language],
  );
}
