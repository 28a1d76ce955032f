// Texts that the page has not written itself.
import { usePreferences } from "../lib/preferences";
import { reported } from "../text/reported";

/** A word or an error of another program. What has no translation is marked as English. */
export function Reported({ text }: { text: string | null | undefined }) {
  const { language } = usePreferences();
  if (text == null) return null;
  const shown = reported(language, text);
  return <span lang={shown === text ? "en" : undefined}>{shown}</span>;
}

/** A field of a Kubernetes object, as kubectl shows it. */
export const Verbatim = ({ text }: { text: string | null | undefined }) => <span lang="en">{text}</span>;

/** A sentence with commands between backticks. */
export const Sentence = ({ text }: { text: string }) => <>{text.split("`").map((part, nth) => (nth % 2 === 1 ? <kbd key={nth}>{part}</kbd> : part))}</>;

/** An address breaks only where it is long, and never inside its port. */
export function Address({ of }: { of: string }) {
  const whole = "255.255.255.255:65535".length;
  return (
    <>
      {of.slice(0, -whole)}
      <span className="unbroken">{of.slice(-whole)}</span>
    </>
  );
}
