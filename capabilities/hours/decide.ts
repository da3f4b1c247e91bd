/**
 * Decides scheduled stops and starts. The cluster runs while one of its `maintenance.hours` windows is open.
 * The schedule acts only when a window opens or the last one closes. It starts only a cluster that it has
 * stopped itself, because a user may have stopped a writer in order to promote another site. Pure.
 */
import { isOpen, lastClosing, type Windows } from "../../api/plan/windows";

/**
 * `running`: within the operating hours. `resting`: outside them and stopped by the schedule. `manual`:
 * outside them and under the user's control.
 */
export type HoursState = "running" | "resting" | "manual";

export type HoursStep =
  | { readonly do: "nothing" }
  /** Only records the state. `why` is the event message if the stop was skipped. */
  | { readonly do: "note"; readonly state: HoursState | undefined; readonly why?: string }
  | { readonly do: "wait"; readonly waitsFor: string }
  | { readonly do: "write"; readonly stopped: boolean; readonly state: HoursState };

/** After this long, a blocked stop is skipped until the operating hours next end. */
const PATIENCE_MS = 2 * 3_600_000;

export interface HoursInput {
  readonly hours: Windows | undefined;
  /** The state that is recorded in the cluster's annotation. */
  readonly noted: string | undefined;
  readonly isStopped: boolean;
  /** What a stop has to wait for, if anything. */
  readonly busy: string | undefined;
  readonly now: Date;
}

export function decideHours({ hours, noted, isStopped, busy, now }: HoursInput): HoursStep {
  if (hours === undefined) return noted === undefined ? { do: "nothing" } : { do: "note", state: undefined };
  const isStoppedBySchedule = isStopped && noted === "resting";
  if (isOpen(hours, now)) {
    if (isStoppedBySchedule) return { do: "write", stopped: false, state: "running" };
    return noted === "running" ? { do: "nothing" } : { do: "note", state: "running" };
  }
  if (isStoppedBySchedule || noted === "manual") return { do: "nothing" };
  // The hours are new, or a user has started or stopped the cluster.
  if (noted !== "running" || isStopped) return { do: "note", state: "manual" };
  return decideStop(hours, busy, now);
}

function decideStop(hours: Windows, busy: string | undefined, now: Date): HoursStep {
  if (busy === undefined) return { do: "write", stopped: true, state: "resting" };
  const closedMs = lastClosing(hours, now)?.getTime() ?? now.getTime();
  if (now.getTime() - closedMs < PATIENCE_MS) return { do: "wait", waitsFor: busy };
  return {
    do: "note",
    state: "manual",
    why: `Skipped the scheduled stop after waiting two hours for ${busy}. The cluster keeps running until the next scheduled stop.`,
  };
}
