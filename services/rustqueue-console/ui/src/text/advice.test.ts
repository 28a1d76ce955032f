// Holds the page's advice against the sentences that stand above it: an anomaly's detail, and a Channel's live reason.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { known, say, type Key } from "./text";

const FOLDER = new URL("../../../../../core/diagnosis/", import.meta.url);
const diagnoses = readdirSync(FOLDER).map((name) => readFileSync(new URL(name, FOLDER), "utf8")).join("");
const STEPS = { en: [/\blog\b/, /restart/, /redrive/, /Console with management/], zh: [/日志/, /重启/, /重新投递/, /启用.*Console/] };

/** The statements that report a code, which hold its detail in both languages. */
const detailsOf = (code: string) => (diagnoses.match(new RegExp(`"${code}",[^]*?\\);\\n`, "g")) ?? []).filter((statement) => statement.includes("say(")).join("");

function repeated(code: string, above: (language: "en" | "zh") => string): string[] {
  const next = `next_${code}`;
  if (!known(next)) return [];
  return (["en", "zh"] as const).flatMap((language) => STEPS[language].filter((step) => step.test(say(language, next)) && step.test(above(language))).map(String));
}

test.each(["dead_letters", "consumers_die", "consumers_hung", "consumers_requeue", "messages_time_out", "channel_blocked", "broker_fences_stale", "storage_unhealthy"])(
  "the advice for %s does not repeat its detail",
  (code) => {
    expect(detailsOf(code)).not.toBe("");
    expect(repeated(code, () => detailsOf(code))).toEqual([]);
  },
);

test.each<[string, Key]>([
  ["consumers_die", "why_dying"],
  ["consumers_hung", "why_timing_out"],
  ["consumers_hung", "why_unanswered"],
  ["consumers_hung", "why_leases_expire"],
  ["consumers_hung", "why_worker_hung"],
  ["consumers_die", "why_workers_crash"],
  ["consumers_requeue", "why_requeuing"],
])("the advice for %s does not repeat %s", (code, why) => {
  expect(repeated(code, (language) => say(language, why))).toEqual([]);
});
