import { Information } from "@carbon/icons-react";
import { Toggletip, ToggletipButton, ToggletipContent } from "@carbon/react";
import { memo } from "react";
import { useSay, type Key } from "../text/text";

/** One sentence on what a figure includes. Kept as it is, since Carbon's popover makes the browser lay the page out whenever it is drawn. */
export const Tip = memo(function Tip({ of, text }: { of: string; text: Key }) {
  const say = useSay();
  return (
    <Toggletip align="bottom" autoAlign className="tip">
      <ToggletipButton label={say("about", { name: of })}>
        <Information />
      </ToggletipButton>
      <ToggletipContent>
        <p>{say(text)}</p>
      </ToggletipContent>
    </Toggletip>
  );
});
