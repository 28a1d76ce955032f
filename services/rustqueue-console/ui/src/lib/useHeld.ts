import { useMemo, useState } from "react";
import { held } from "./order";

/** Holds the order of rows while the pointer or the focus is where `at` is spread, and while `kept`. What the person changes (`question`) orders them anew at once. */
export function useHeld<Row>(rows: Row[], id: (row: Row) => string, question: string, kept = false) {
  const [frozen, setFrozen] = useState<{ question: string; rows: Row[] } | null>(null);
  const [pointed, setPointed] = useState(false);
  const [focused, setFocused] = useState(false);
  const holding = pointed || focused || kept;
  if (!holding && frozen !== null) setFrozen(null);
  if (holding && frozen?.question !== question) setFrozen({ question, rows });
  const at = {
    onPointerEnter: () => setPointed(true),
    onPointerLeave: () => setPointed(false),
    onFocus: () => setFocused(true),
    onBlur: (event: React.FocusEvent) => setFocused(event.currentTarget.contains(event.relatedTarget)),
  };
  const before = holding && frozen?.question === question ? frozen.rows : rows;
  const shown = useMemo(() => (before === rows ? rows : held(before, rows, id)), [before, rows, id]);
  return { rows: shown, holding, at };
}
