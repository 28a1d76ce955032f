import { Copy } from "./Copy";

/** A command for a terminal, with a button that copies it. */
export const Command = ({ about, line }: { about: string; line: string }) => (
  <div className="line">
    <p>{about}</p>
    <code>{line}</code>
    <Copy text={line} name={line.split(" -")[0] ?? line} />
  </div>
);
