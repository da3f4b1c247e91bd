/** Shows the recovery window as a slider on which the user selects a point in time. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatShortDuration, formatUtcTimestamp } from "../../plugin/framework/times";
import {
  buildRecoveryWindow,
  findNearestRestorableTime,
  selectRestoreDefaults,
  stepToRestorableTime,
  type RecoveryWindow,
} from "../model/recoveryWindow";
import type { ClusterDetailsResponse } from "../model/wire";
import { NoticeBanner, Timestamp } from "./components";
import { buildClusterPageLink } from "./routes";
import { buildQueryString } from "./client";

export function RecoveryWindowPicker({ facts }: { readonly facts: ClusterDetailsResponse }): JSX.Element {
  const range = buildRecoveryWindow(facts);
  if ("hidden" in facts.backups && !range)
    return <NoticeBanner>Backups: {facts.backups.hidden}.</NoticeBanner>;
  if (!range)
    return (
      <p class="quiet">
        There is no backup yet. <a href={buildClusterPageLink(facts.cluster, "backup")}>Take a backup</a>
      </p>
    );
  return <Bar facts={facts} range={range} />;
}

const formatPercent = (share: number): string => `${(share * 100).toFixed(2)}%`;

const STEPS_BY_KEY: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  PageDown: -60,
  ArrowRight: 1,
  ArrowUp: 1,
  PageUp: 60,
};

function Bar({
  facts,
  range,
}: {
  readonly facts: ClusterDetailsResponse;
  readonly range: RecoveryWindow;
}): JSX.Element {
  const { startMs, endMs, pitrRanges, backups } = range;
  const [requestedMs, setRequestedMs] = useState<number>();
  const defaults = selectRestoreDefaults(facts);
  const chosenMs = requestedMs ?? defaults.timeMs ?? defaults.backup?.atMs;
  const pickedMs = findNearestRestorableTime(range, chosenMs ?? endMs);
  const at = (ms: number): number => Math.min(1, Math.max(0, (ms - startMs) / (endMs - startMs)));
  // The browser rounds the handle to a step, which in a short window would move it off the selected time.
  const stepMs = endMs - startMs < 3_600_000 ? 1_000 : 60_000;
  const moveWithKey = (event: KeyboardEvent): void => {
    const steps = STEPS_BY_KEY[event.key];
    if (steps === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    setRequestedMs(stepToRestorableTime(range, pickedMs, steps * stepMs));
  };
  const label = formatUtcTimestamp(pickedMs);
  const isInRange = pitrRanges.some(({ fromMs, toMs }) => fromMs <= pickedMs && pickedMs <= toMs);
  const selectedBackup = isInRange ? undefined : backups.find(({ atMs }) => atMs === pickedMs);
  const point: Readonly<Record<string, string>> = selectedBackup
    ? { backup: selectedBackup.name }
    : { at: new Date(pickedMs).toISOString() };
  const link = `${buildClusterPageLink(facts.cluster, "restore")}?${buildQueryString(point)}`;
  return (
    <div class="restorable">
      <div class="bar">
        {pitrRanges.map((pitrRange) => (
          <div
            key={pitrRange.fromMs}
            class="reach"
            style={{
              left: formatPercent(at(pitrRange.fromMs)),
              width: formatPercent(at(pitrRange.toMs) - at(pitrRange.fromMs)),
            }}
          />
        ))}
        {backups.map((one) => (
          <span
            key={one.name}
            class="tick"
            style={{ left: formatPercent(one.position) }}
            title={`${one.name}, ${formatUtcTimestamp(one.atMs)}`}
          />
        ))}
        <input
          type="range"
          aria-label="Point in time to restore"
          aria-valuetext={label}
          {...{ min: startMs, max: endMs, step: stepMs, value: pickedMs }}
          onKeyDown={moveWithKey}
          onInput={({ currentTarget }) => setRequestedMs(Number(currentTarget.value))}
        />
      </div>
      <p class="scale">
        <Timestamp atMs={startMs} />
        <span>now</span>
      </p>
      <div class="picked">
        <p>
          <strong>{label}</strong>
          <span>{formatShortDuration(facts.nowMs - pickedMs)} ago</span>
        </p>
        {chosenMs === undefined ? (
          <p>The current data has no backup yet. Move the handle to restore earlier data.</p>
        ) : (
          <a class="button" href={link}>
            Restore to this time
          </a>
        )}
      </div>
    </div>
  );
}
