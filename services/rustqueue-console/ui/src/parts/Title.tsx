import { Breadcrumb, BreadcrumbItem } from "@carbon/react";
import type { ReactNode } from "react";
import { useCluster } from "../data/cluster";
import { useFormat } from "../lib/useFormat";
import { usePreferences } from "../lib/preferences";
import { zone } from "../lib/format";
import { useSay } from "../text/text";
import { Copy } from "./Copy";
import { Time } from "./Time";

interface Props {
  title: string;
  /** The way here: texts and addresses. */
  path?: readonly (readonly [string, string])[];
  /** The title is a name that people paste elsewhere. */
  named?: boolean;
  /** Beside the heading, and no part of it. */
  actions?: ReactNode;
  /** The page asks the Brokers itself, so the age of the snapshot says nothing about it. */
  isLive?: boolean;
  children?: ReactNode;
}

/** A page's heading, and how old its counts are. */
export function Title({ title, path = [], named = false, isLive = false, actions, children }: Props) {
  const say = useSay();
  const { duration } = useFormat();
  const { snapshot, now } = useCluster();
  const { times } = usePreferences();
  const counted = snapshot?.summary.counted_at_ms ?? null;
  return (
    <header className="title">
      {path.length > 0 && (
        <Breadcrumb noTrailingSlash aria-label={say("path")}>
          {path.map(([text, href]) => (
            <BreadcrumbItem key={href} href={href}>
              {text}
            </BreadcrumbItem>
          ))}
        </Breadcrumb>
      )}
      <div className="title__line">
        <h1>
          {title} {children}
        </h1>
        {named && <Copy text={title} />}
        {actions}
      </div>
      {counted !== null && !isLive && (
        <p className="title__age">
          {say("counted")} <Time at={counted} />
          {times !== "relative" && ` ${zone(times, new Date().getTimezoneOffset())}, ${say("ago", { time: duration((now - counted) / 1000) })}`}
        </p>
      )}
    </header>
  );
}
