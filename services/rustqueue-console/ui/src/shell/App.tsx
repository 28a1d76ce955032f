import { useEffect, useState } from "react";
import { ClusterProvider, useCluster } from "../data/cluster";
import { LOCALE } from "../lib/format";
import { usePreferences } from "../lib/preferences";
import { useAddress } from "../lib/useAddress";
import { LINE } from "../parts/announce";
import { Brokers } from "../pages/Brokers";
import { Configuration } from "../pages/Configuration";
import { Find } from "../pages/find/Find";
import { Operations } from "../pages/Operations";
import { Overview } from "../pages/Overview";
import { Storage } from "../pages/Storage";
import { Topics } from "../pages/topics/Topics";
import { useSay } from "../text/text";
import { Bar } from "./Bar";
import { Navigation } from "./Navigation";
import { clusterName } from "./name";
import { Trouble } from "./Trouble";
import { useNews } from "./useNews";
import { Waiting } from "./Waiting";

const SHOWN = { overview: Overview, topics: Topics, find: Find, brokers: Brokers, storage: Storage, operations: Operations, configuration: Configuration };

export const App = () => (
  <ClusterProvider>
    <Shell />
  </ClusterProvider>
);

function Shell() {
  const say = useSay();
  const { page, query } = useAddress();
  const { snapshot } = useCluster();
  const { language, theme } = usePreferences();
  const [open, setOpen] = useState(false);
  const Shown = SHOWN[page];
  const title = `${clusterName(snapshot)} – ${query.channel ?? query.topic ?? query.broker ?? say(page === "find" ? "searchTitle" : page)}`;
  useNews();
  useEffect(() => {
    document.documentElement.lang = LOCALE[language];
    document.documentElement.dataset.theme = theme;
    document.title = title;
  }, [language, theme, title]);
  const close = (back: boolean) => {
    setOpen(false);
    if (back) document.getElementById("navigation-toggle")?.focus();
  };
  return (
    <>
      <Bar open={open} onToggle={() => setOpen(!open)} />
      <Navigation page={page} open={open} onClose={close} />
      <main id="main-content" tabIndex={-1}>
        <Trouble />
        {snapshot === null ? <Waiting /> : <Shown />}
      </main>
      <p id={LINE} className="cds--visually-hidden" role="status" />
    </>
  );
}
