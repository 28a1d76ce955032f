// Numbers, sizes and times as people read them.
import type { Language, Times } from "./preferences";

export const LOCALE: Record<Language, string> = { en: "en", zh: "zh-CN" };
const SIZES = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
/** Upper bounds of a latency histogram's buckets in µs; what is above them all is in one more. */
export const BOUNDS_US = [100, 250, 500, 1e3, 2500, 5e3, 1e4, 25e3, 5e4, 1e5, 25e4, 5e5, 1e6, 25e5, 5e6, 1e7];
const STEPS = [
  ["day", 86400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1],
] as const;

/** Making a formatter costs many times what using it does, and a table has hundreds of cells: each is made once. */
function kept<Options, Formatter>(Make: new (locale: string, options: Options) => Formatter) {
  const made = new Map<string, Formatter>();
  return (locale: string, options: Options) => {
    const key = locale + JSON.stringify(options);
    const formatter = made.get(key) ?? new Make(locale, options);
    made.set(key, formatter);
    return formatter;
  };
}

const numbers = kept<Intl.NumberFormatOptions, Intl.NumberFormat>(Intl.NumberFormat);
const dates = kept<Intl.DateTimeFormatOptions, Intl.DateTimeFormat>(Intl.DateTimeFormat);
const distances = kept<Intl.RelativeTimeFormatOptions, Intl.RelativeTimeFormat>(Intl.RelativeTimeFormat);

/** Every digit, grouped. */
export const count = (language: Language, value: number) => numbers(LOCALE[language], { maximumFractionDigits: 0 }).format(value);

/** For tiles; the exact value stands beside it for whoever asks. */
/** It rounds down, so that "at least" stays true. */
export const short = (language: Language, value: number) =>
  numbers(LOCALE[language], { notation: "compact", maximumFractionDigits: value < 1000 ? 0 : 1, roundingMode: "trunc" }).format(value);

export function rate(language: Language, value: number): string {
  // A slow rate keeps one digit, or it would read as none.
  const digits = Math.abs(value) < 1 ? { maximumSignificantDigits: 1 } : { maximumFractionDigits: Math.abs(value) < 10 ? 1 : 0 };
  return `${numbers(LOCALE[language], digits).format(value)}/s`;
}

export function bytes(value: number): string {
  if (value <= 0) return "0 B";
  const power = Math.min(Math.floor(Math.log2(value) / 10), SIZES.length - 1);
  return `${(value / 1024 ** power).toFixed(power < 2 ? 0 : 1)} ${SIZES[power] ?? ""}`;
}

export const percent = (language: Language, value: number) => numbers(LOCALE[language], { style: "percent", maximumFractionDigits: 1 }).format(value / 100);

/** A length of time in its largest unit that fits: "18 s", "12 min". */
export function duration(language: Language, seconds: number): string {
  const [unit, size] = STEPS.find(([, s]) => seconds >= s) ?? (["second", 1] as const);
  return numbers(LOCALE[language], { style: "unit", unit, unitDisplay: "short" }).format(Math.max(0, Math.floor(seconds / size)));
}

/** How long a job takes, which may be milliseconds: "12 ms", "2.5 sec", "10 min". */
export function jobTime(language: Language, ms: number): string {
  const [unit, seconds] = STEPS.find(([, s]) => ms >= s * 1000) ?? (["millisecond", 0.001] as const);
  const value = ms / (seconds * 1000);
  return numbers(LOCALE[language], { style: "unit", unit, unitDisplay: "short", maximumFractionDigits: value < 10 ? 1 : 0 }).format(value);
}

export function latency(us: number | null): string | null {
  if (us === null) return null;
  if (us < 1000) return `${us} µs`;
  return us < 1e6 ? `${us / 1000} ms` : `${us / 1e6} s`;
}

/** The upper bound of the bucket that the 95th of 100 falls into; null when nothing was measured. */
export function p95(histogram: { buckets: readonly number[]; count: number }): number | null {
  if (histogram.count === 0) return null;
  let seen = 0;
  const at = histogram.buckets.findIndex((n) => (seen += n) >= histogram.count * 0.95);
  return BOUNDS_US[at] ?? BOUNDS_US.at(-1) ?? null;
}

/** A moment: its time alone today, the date with it otherwise. */
export function moment(language: Language, times: Times, ms: number, now: number): string {
  if (times === "relative") {
    const seconds = (now - ms) / 1000;
    const [unit, size] = STEPS.find(([, s]) => Math.abs(seconds) >= s) ?? (["second", 1] as const);
    return distances(LOCALE[language], { numeric: "auto", style: "short" }).format(-Math.trunc(seconds / size), unit);
  }
  // Shifted and shown as UTC: a formatter would stay in the zone that the computer was in when it was made.
  const wall = (at: number) => (times === "utc" ? at : at - new Date(at).getTimezoneOffset() * 60_000);
  const days = dates("en-CA", { timeZone: "UTC", dateStyle: "short" });
  const day = days.format(wall(ms));
  const clock = dates("en-GB", { timeZone: "UTC", timeStyle: "medium" }).format(wall(ms));
  return day === days.format(wall(now)) ? clock : `${day} ${clock}`;
}

/** The zone that times are shown in: "UTC+2". */
export function zone(times: Times, offsetMinutes: number): string {
  if (times === "utc" || offsetMinutes === 0) return "UTC";
  const ahead = -offsetMinutes;
  const minutes = Math.abs(ahead) % 60;
  return `UTC${ahead < 0 ? "−" : "+"}${Math.floor(Math.abs(ahead) / 60)}${minutes === 0 ? "" : `:${String(minutes).padStart(2, "0")}`}`;
}

/** A client chooses its own name. Characters that would hide or reorder the text around them appear as their code. */
export const visible = (text: string) => text.replace(/[\p{Cc}\p{Cf}]/gu, (one) => `<U+${(one.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0")}>`);
