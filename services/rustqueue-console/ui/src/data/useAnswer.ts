import { useEffect, useState } from "react";
import { get, later } from "./http";

const RETRY_MS = 2000;

/** Asks until there is an answer, and again when `version` changes. It is null before the first one, and without an address. */
export function useAnswer(address: string | null, version = ""): unknown {
  const [answered, setAnswered] = useState<{ address: string; answer: unknown } | null>(null);
  if (answered !== null && answered.address !== address) setAnswered(null);
  useEffect(() => {
    if (address === null) return undefined;
    const mine = new AbortController();
    const ask = () => {
      get(address, mine.signal).then(
        (answer) => mine.signal.aborted || setAnswered({ address, answer }),
        () => mine.signal.aborted || later(ask, RETRY_MS),
      );
    };
    ask();
    return () => mine.abort();
  }, [address, version]);
  return answered?.address === address ? answered.answer : null;
}
