import type { Topic } from "../../data/snapshot";
import { connections } from "../../lib/find";
import { useFormat } from "../../lib/useFormat";
import { useFigure } from "../../parts/Count";
import { useSay } from "../../text/text";

/** The number of connections, and whether HTTP workers read too. Only a Channel's own page knows how many those are. */
export function Connections({ of }: { of: Pick<Topic, "channels"> }) {
  const say = useSay();
  const { count } = useFormat();
  const figure = useFigure(of.channels.every((channel) => channel.missing === null));
  const connected = connections(of);
  if (connected === null) return "–";
  if (of.channels.every((channel) => channel.http_clients === undefined)) return figure(connected, count);
  return connected === 0 ? "HTTP" : say("withHttp", { count: figure(connected, count) });
}
