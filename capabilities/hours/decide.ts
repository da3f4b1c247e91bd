/**
 * Stop and start by the clock: the cluster runs while one of its hours is open. It is acted upon when one
 * opens or the last closes, and never between. The schedule starts only a cluster that it has stopped: a user
 * may have stopped a writer in order to promote another site. Pure.
 */
import { isOpen, lastClosing, type Windows } from "../../api/plan/windows";

/** Within the hours; outside them and stopped by the schedule; outside them and left to the user. */
export type HoursState = "running" | "resting" | "manual";

export type HoursStep =
  | { readonly do: "nothing" }
  /** It is as it should be, or it is given up until the next hour: `why`. */
  | { readonly do: "note"; readonly state: HoursState | undefined; readonly why?: string }
  | { readonly do: "wait"; readonly waitsFor: string }
  | { readonly do: "write"; readonly stopped: boolean; readonly state: HoursState };

/** How long a stop waits for what runs; then the cluster runs on until the next time. */
const PATIENCE_MS = 2 * 3_600_000;

export interface HoursInput {
  readonly hours: Windows | undefined;
  readonly noted: string | undefined;
  readonly isStopped: boolean;
  /** What would suffer from a stop, as the end of a sentence "waits for". */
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
  return { do: "note", state: "manual", why: `waited two hours for ${busy}` };
}
