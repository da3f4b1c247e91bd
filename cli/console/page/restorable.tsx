/** Shows the recovery window as a slider on which the user selects a point in time. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { span } from "../../plugin/frame/times";
import { rangeOf, reachable, type Range } from "../model/restorable";
import type { ClusterFacts } from "../model/wire";
import { localTime, Notice } from "./parts";
import { clusterLink } from "./routes";
import { query } from "./server";

export function Restorable({ facts }: { readonly facts: ClusterFacts }): JSX.Element {
  const range = rangeOf(facts);
  if ("hidden" in facts.backups && !range) return <Notice>Backups: {facts.backups.hidden}.</Notice>;
  if (!range)
    return (
      <p class="quiet">
        There is no backup yet. <a href={clusterLink(facts.cluster, "backup")}>Take a backup</a>
      </p>
    );
  return <Bar facts={facts} range={range} />;
}

const percent = (share: number): string => `${(share * 100).toFixed(2)}%`;

function Bar({ facts, range }: { readonly facts: ClusterFacts; readonly range: Range }): JSX.Element {
  const { startMs, endMs, reach, backups } = range;
  const [wantedMs, setWanted] = useState<number>();
  const pickedMs = reachable(range, wantedMs ?? reach?.toMs ?? endMs);
  const at = (ms: number): number => Math.min(1, Math.max(0, (ms - startMs) / (endMs - startMs)));
  const told = localTime(pickedMs, { timeStyle: "medium" });
  const alone = reach ? undefined : backups.find(({ atMs }) => atMs === pickedMs);
  const point: Readonly<Record<string, string>> = alone
    ? { backup: alone.name }
    : { at: new Date(pickedMs).toISOString() };
  const link = `${clusterLink(facts.cluster, "restore")}?${query(point)}`;
  return (
    <div class="restorable">
      <div class="bar">
        {reach && (
          <div
            class="reach"
            style={{ left: percent(at(reach.fromMs)), width: percent(at(reach.toMs) - at(reach.fromMs)) }}
          />
        )}
        {backups.map((one) => (
          <span
            key={one.name}
            class="tick"
            style={{ left: percent(one.at) }}
            title={`${one.name}, ${localTime(one.atMs)}`}
          />
        ))}
        <input
          type="range"
          aria-label="Point in time to restore"
          aria-valuetext={told}
          {...{ min: startMs, max: endMs, step: 60_000, value: pickedMs }}
          onInput={({ currentTarget }) => setWanted(Number(currentTarget.value))}
        />
      </div>
      <p class="scale">
        <span>{localTime(startMs)}</span>
        <span>now</span>
      </p>
      <div class="picked">
        <p>
          <strong>{told}</strong>
          <span>{span(facts.nowMs - pickedMs)} ago</span>
        </p>
        <a class="button" href={link}>
          Restore to this time
        </a>
      </div>
    </div>
  );
}
