/** Shows past, running and scheduled activity, newest first. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { span } from "../../plugin/frame/times";
import { folded, happeningsOf, type Happening } from "../model/timeline";
import type { ClusterFacts } from "../model/wire";
import { Dot, localTime } from "./parts";
import { clusterLink } from "./routes";

const FIRST = 12;

export function TimeLine({ facts }: { readonly facts: ClusterFacts }): JSX.Element {
  const [isWhole, setWhole] = useState(false);
  const all = happeningsOf(facts);
  const { nowMs } = facts;
  const short = folded(all);
  const shown = isWhole ? all : short.slice(0, FIRST);
  const ahead = shown.filter(({ atMs }) => atMs > nowMs);
  const past = shown.filter(({ atMs }) => atMs <= nowMs);
  const isHidden = [facts.operations, facts.backups, facts.events].some((seen) => "hidden" in seen);
  if (all.length === 0)
    return (
      <p class="quiet">{isHidden ? "No activity that you have permission to see." : "No activity yet."}</p>
    );
  return (
    <>
      <ol class="timeline">
        {ahead.map((one) => (
          <Entry key={one.key} one={one} facts={facts} />
        ))}
        <li class="now" aria-hidden="true">
          <span>now</span>
        </li>
        {past.map((one) => (
          <Entry key={one.key} one={one} facts={facts} />
        ))}
      </ol>
      {all.length > Math.min(short.length, FIRST) && (
        <button type="button" onClick={() => setWhole(!isWhole)}>
          {isWhole ? "Show less" : `Show all ${all.length}`}
        </button>
      )}
    </>
  );
}

function Entry({ one, facts }: { readonly one: Happening; readonly facts: ClusterFacts }): JSX.Element {
  const { sort, atMs, when, tone, title, detail, act } = one;
  const { nowMs, cluster } = facts;
  const distance = atMs > nowMs ? `in ${span(atMs - nowMs)}` : `${span(nowMs - atMs)} ago`;
  return (
    <li class={sort}>
      <time dateTime={new Date(atMs).toISOString()} title={localTime(atMs, { timeStyle: "long" })}>
        {when ?? distance}
      </time>
      <Dot tone={tone} />
      <div>
        <p class="title">
          {act ? <a href={clusterLink(cluster, "act", act.kind, act.name)}>{title}</a> : title}
          <span class="sort">{sort}</span>
        </p>
        <p class="detail">{detail}</p>
      </div>
    </li>
  );
}
