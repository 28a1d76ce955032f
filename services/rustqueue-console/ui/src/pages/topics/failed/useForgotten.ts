import { useEffect } from "react";
import { useDesk } from "../../../manage/desk";

/** A Console that has restarted has forgotten the session. The page learns that when a response `lacksErrors` although it is unlocked. */
export function useForgotten(lacksErrors: boolean) {
  const { letters, session } = useDesk();
  const isForgotten = letters === "open" && lacksErrors;
  useEffect(() => {
    const mine = new AbortController();
    if (isForgotten) session.load(mine.signal).catch(() => undefined);
    return () => mine.abort();
  }, [isForgotten, session]);
}
