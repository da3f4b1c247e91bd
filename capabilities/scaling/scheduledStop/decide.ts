/**
 * Decides scheduled stops and starts. The cluster runs while one of its `maintenance.hours` windows is open.
 * The schedule acts only when a window opens or the last one closes. It starts only a cluster that it has
 * stopped itself, because a user may have stopped a writer in order to promote another site. Pure.
 */
import { isAnyWindowOpen, findLastWindowEnd, type MaintenanceWindows } from "../../../api/plan/windows";

/** The annotation's value for a cluster that is outside its operating hours and was stopped by the schedule. */
const STOPPED_BY_SCHEDULE = "resting";

/** `running`: within the operating hours. `manual`: outside them and under the user's control. */
export type OperatingHoursState = "running" | typeof STOPPED_BY_SCHEDULE | "manual";

export type OperatingHoursAction =
  | { readonly do: "nothing" }
  /** Only records the state. `skipReason` is the event message if the stop was skipped. */
  | {
      readonly do: "recordState";
      readonly state: OperatingHoursState | undefined;
      readonly skipReason?: string;
    }
  | { readonly do: "wait"; readonly waitsFor: string }
  | { readonly do: "write"; readonly stopped: boolean; readonly state: OperatingHoursState };

/** After this long, a blocked stop is skipped until the operating hours next end. */
const MAX_STOP_DELAY_MS = 2 * 3_600_000;

export interface OperatingHoursInput {
  readonly hours: MaintenanceWindows | undefined;
  /** The state that is recorded in the cluster's annotation. */
  readonly recordedState: string | undefined;
  readonly isStopped: boolean;
  readonly blockingActivity: string | undefined;
  readonly now: Date;
}

export function decideOperatingHoursAction({
  hours,
  recordedState,
  isStopped,
  blockingActivity,
  now,
}: OperatingHoursInput): OperatingHoursAction {
  if (hours === undefined)
    return recordedState === undefined ? { do: "nothing" } : { do: "recordState", state: undefined };
  const isStoppedBySchedule = isStopped && recordedState === STOPPED_BY_SCHEDULE;
  if (isAnyWindowOpen(hours, now)) {
    if (isStoppedBySchedule) return { do: "write", stopped: false, state: "running" };
    return recordedState === "running" ? { do: "nothing" } : { do: "recordState", state: "running" };
  }
  if (isStoppedBySchedule || recordedState === "manual") return { do: "nothing" };
  // The hours are new, or a user has started or stopped the cluster.
  if (recordedState !== "running" || isStopped) return { do: "recordState", state: "manual" };
  return decideStop(hours, blockingActivity, now);
}

function decideStop(hours: MaintenanceWindows, busy: string | undefined, now: Date): OperatingHoursAction {
  if (busy === undefined) return { do: "write", stopped: true, state: STOPPED_BY_SCHEDULE };
  const closedMs = findLastWindowEnd(hours, now)?.getTime() ?? now.getTime();
  if (now.getTime() - closedMs < MAX_STOP_DELAY_MS) return { do: "wait", waitsFor: busy };
  return {
    do: "recordState",
    state: "manual",
    skipReason: `Skipped the scheduled stop after waiting two hours for ${busy}. The cluster keeps running until the next scheduled stop.`,
  };
}
