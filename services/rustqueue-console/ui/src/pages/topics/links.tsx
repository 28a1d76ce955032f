import { format } from "../../lib/address";
import { useAddress } from "../../lib/useAddress";

/** Addresses of a Topic and its Channels, which keep filter and order of the list. */
export function useLinks() {
  const { page, query } = useAddress();
  const kept = page === "topics" ? { q: query.q ?? "", only: query.only ?? "", sort: query.sort ?? "" } : {};
  return {
    list: () => format("topics", kept),
    topic: (topic: string) => format("topics", { ...kept, topic }),
    channel: (topic: string, channel: string) => format("topics", { ...kept, topic, channel }),
    failedJobs: (topic: string, channel: string, id = "") => format("topics", { ...kept, topic, channel, show: "failed", id }),
  };
}

export function ChannelLink({ topic, channel, full = false }: { topic: string; channel: string; full?: boolean }) {
  const links = useLinks();
  return <a href={links.channel(topic, channel)}>{full ? `${topic} / ${channel}` : channel}</a>;
}
