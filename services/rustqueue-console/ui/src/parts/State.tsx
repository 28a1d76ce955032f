import { Tag } from "@carbon/react";
import { known, useSay } from "../text/text";
import { Reported } from "./Words";

const GOOD = ["ready", "running", "bound", "completed", "true", "active", "succeeded", "healthy"];
const OPEN = ["pending", "progressing", "preflight", "maintenance", "unknown", "paused", ""];

/** A phase or status word of Kubernetes; one that this page does not know stands as it came. `colour` replaces the one that the word has. */
export function State({ word, colour }: { word: string; colour?: "green" | "gray" | "red" | undefined }) {
  const say = useSay();
  const lower = word.toLowerCase();
  const key = `state_${lower}`;
  return (
    <Tag size="sm" type={colour ?? (GOOD.includes(lower) ? "green" : OPEN.includes(lower) ? "gray" : "red")}>
      {known(key) ? say(key) : <Reported text={word} />}
    </Tag>
  );
}
