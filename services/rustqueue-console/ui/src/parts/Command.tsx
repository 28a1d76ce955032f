import { Fragment } from "react";
import { Copy } from "./Copy";
import { Address } from "./Words";

/** A command for a terminal, with a button that copies it. It wraps at blanks and behind commas. */
export const Command = ({ about, line }: { about: string; line: string }) => (
  <div className="line">
    <p>{about}</p>
    <code>
      {line.match(/ |[^ ,]+,?|,/g)?.map((part, nth) => (
        <Fragment key={nth}>
          {part === " " ? part : <Address of={part} />}
          {part.endsWith(",") && <wbr />}
        </Fragment>
      ))}
    </code>
    <Copy text={line} name={line.split(" -")[0] ?? line} />
  </div>
);
