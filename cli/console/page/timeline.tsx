/** Shows past, running and scheduled activity, newest first. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatRelativeTime, formatUtcTimestamp } from "../../plugin/framework/times";
import { collapseSuccessfulBackups, buildTimeline, type TimelineEntry } from "../model/timeline";
import type { ClusterDetailsResponse } from "../model/wire";
import { MessageText, StatusDot } from "./components";
import { buildClusterPageLink } from "./routes";

const MAX_COLLAPSED_ENTRIES = 12;

export function ClusterTimeline({ facts }: { readonly facts: ClusterDetailsResponse }): JSX.Element {
  const [isExpanded, setExpanded] = useState(false);
  const all = buildTimeline(facts);
  const { nowMs } = facts;
  const short = collapseSuccessfulBackups(all);
  const shown = isExpanded ? all : short.slice(0, MAX_COLLAPSED_ENTRIES);
  const ahead = shown.filter(({ atMs }) => atMs > nowMs);
  const past = shown.filter(({ atMs }) => atMs <= nowMs);
  const isHidden = [facts.operations, facts.backups, facts.events].some((listing) => "hidden" in listing);
  if (all.length === 0)
    return (
      <p class="quiet">{isHidden ? "No activity that you have permission to see." : "No activity yet."}</p>
    );
  return (
    <>
      <ol class="timeline">
        {ahead.map((one) => (
          <Entry key={one.key} entry={one} facts={facts} />
        ))}
        <li class="now" aria-hidden="true">
          <span>now</span>
        </li>
        {past.map((one) => (
          <Entry key={one.key} entry={one} facts={facts} />
        ))}
      </ol>
      {all.length > Math.min(short.length, MAX_COLLAPSED_ENTRIES) && (
        <button type="button" onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? "Show less" : `Show all ${all.length}`}
        </button>
      )}
    </>
  );
}

function Entry({
  entry,
  facts,
}: {
  readonly entry: TimelineEntry;
  readonly facts: ClusterDetailsResponse;
}): JSX.Element {
  const { category, atMs, timeLabel, tone, title, detail, linkedAction } = entry;
  const { nowMs, cluster } = facts;
  return (
    <li class={category}>
      <time dateTime={new Date(atMs).toISOString()} title={formatUtcTimestamp(atMs)}>
        {timeLabel ?? formatRelativeTime(atMs, nowMs)}
      </time>
      <StatusDot tone={tone} />
      <div>
        <p class="title">
          {linkedAction ? (
            <a href={buildClusterPageLink(cluster, "act", linkedAction.kind, linkedAction.name)}>{title}</a>
          ) : (
            title
          )}
          <span class="sort">{category}</span>
        </p>
        <p class="detail">
          <MessageText text={detail} />
        </p>
      </div>
    </li>
  );
}
