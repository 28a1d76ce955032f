import { ChartLineData, DataBase, Home, Network_3, Search, Settings, Tools } from "@carbon/icons-react";
import { format, PAGES, type Page } from "../lib/address";
import { useCluster } from "../data/cluster";
import { useSay } from "../text/text";

const ICONS = { overview: Home, topics: ChartLineData, find: Search, brokers: Network_3, storage: DataBase, operations: Tools, configuration: Settings };
/** Without Kubernetes they have nothing to show. */
const KUBERNETES: readonly Page[] = ["operations", "configuration"];

/** On wide windows beside the page; on others over it, until a page is chosen, Escape is pressed or the page itself is. */
export function Navigation({ page, open, onClose }: { page: Page; open: boolean; onClose: (back: boolean) => void }) {
  const say = useSay();
  const { snapshot } = useCluster();
  const shown = snapshot?.cluster.source === "list" ? PAGES.filter((p) => !KUBERNETES.includes(p)) : PAGES;
  return (
    <>
      {open && <div className="veil" onClick={() => onClose(false)} aria-hidden="true" />}
      <nav id="primary-navigation" aria-label={say("pages")} className={open ? "nav nav--open" : "nav"}>
        <ul onKeyDown={(event) => event.key === "Escape" && open && onClose(true)} role="presentation">
          {shown.map((each) => {
            const Icon = ICONS[each];
            return (
              <li key={each}>
                <a href={format(each)} aria-current={each === page ? "page" : undefined} onClick={() => onClose(false)}>
                  <Icon aria-hidden="true" />
                  {say(each === "find" ? "searchTitle" : each)}
                </a>
              </li>
            );
          })}
        </ul>
        <p className="nav__foot">RustQueue {__VERSION__}</p>
      </nav>
    </>
  );
}
