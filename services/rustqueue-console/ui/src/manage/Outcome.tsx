import { useFormat } from "../lib/useFormat";
import { Facts } from "../parts/Panel";
import { known, useSay } from "../text/text";
import { was, type Look } from "./look";
import { figures, hasPolicy, type Impact, type ChangeRequest } from "./changeRequest";

/** Figures of what the change concerns, each with what it was when the dialog was opened, and warnings. */
export function Outcome({ request, at, impact }: { request: ChangeRequest; at: Look; impact: Impact }) {
  const say = useSay();
  const { count } = useFormat();
  const policy = request.ttl === null ? say("reliable") : say("ttl", { time: say("inSeconds", { count: count(request.ttl) }) });
  const shown = figures(request);
  const hasChanged = shown.some(([figure]) => was(at, figure) !== null);
  return (
    <>
      <Facts
        of={[
          [say("delivery"), hasPolicy(request) ? policy : null],
          [say("brokers"), impact.owners.join(", ")],
          ...shown.map(([figure, text]) => {
            const before = was(at, figure);
            return [say(text), before === null ? count(impact[figure]) : `${count(impact[figure])} (${say("was", { count: count(before) })})`] as const;
          }),
        ]}
      />
      <p role="status">{hasChanged && say("figuresChanged")}</p>
      {impact.warnings.map((code) => {
        const key = `warning_${code}`;
        return (
          <p key={code} className="warning">
            {known(key) ? say(key) : code}
          </p>
        );
      })}
    </>
  );
}
