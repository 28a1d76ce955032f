// What the page says, in the language that was chosen. A text that one language lacks does not compile.
import { usePreferences, type Language } from "../lib/preferences";
import { en } from "./en";
import { zh } from "./zh";

export type Key = keyof typeof en;
export type Say = (key: Key, values?: Record<string, string | number>) => string;
const TEXTS: Record<Language, Record<Key, string>> = { en, zh };

/** A text has `{count}` for a value, and `{count?message|messages}` for the words that follow from whether it is 1 or "at least 1". */
export function say(language: Language, key: Key, values: Record<string, string | number> = {}): string {
  const text = TEXTS[language][key].replace(/\{(\w+)\?([^|]*)\|([^}]*)\}/g, (_, name: string, one: string, more: string) => (/(^| )1$/.test(String(values[name])) ? one : more));
  return text.replace(/\{(\w+)\}/g, (all, name: string) => String(values[name] ?? all));
}

/** A code that the Console sent: its text, or the code itself when it is newer than this page. */
export const known = (key: string): key is Key => key in en;

export function useSay(): Say {
  const { language } = usePreferences();
  return (key, values) => say(language, key, values);
}
