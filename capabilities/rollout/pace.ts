/**
 * Applies the pacing settings in spec.update: the number of canaries, how long an instance must be ready
 * before the next restart, and whether the switchover is manual. A restart that was requested through a
 * MySQLOperation or kubectl is already approved, so only `settle` applies to it. Pure.
 */
import { formatDuration } from "../../api/kinds/duration";
import { unwritten } from "../cluster/cleanStop";
import { isAwaited } from "../run/blocked";
import type { ObservedInstance } from "../cluster/instance";
import type { Members } from "../cluster/members/members";
import type { Restarts } from "../run/restarts";

export interface Pace {
  /** The number of instances to update before pausing. 0 disables the pause. */
  readonly canary: number;
  readonly settleMs: number;
  readonly primary: "switchover" | "manual";
  /** When the current change was first observed (RFC 3339). Absent until that is stored in the status. */
  readonly since?: string;
  /**
   * A `waitsFor` phrase for the next maintenance window. Set only if restarts need a window and none is open.
   */
  readonly window?: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}

export const AT_ONCE: Pace = { canary: 0, settleMs: 0, primary: "switchover", now: 0 };

/** Why the next step is delayed. `byPerson` means that only user action ends the delay. */
export interface Held {
  readonly waitsFor: string;
  readonly byPerson?: true;
  readonly isWindow?: true;
}

type Next = Restarts["steps"][number];

/** Called when every member is ready. Returns undefined if the step may proceed. */
export function holdOf(
  next: Next,
  { members, outdated }: { readonly members: Members; readonly outdated: Restarts["outdated"] },
  pace: Pace,
): Held | undefined {
  const { all } = members;
  const dirty = next.do === "restart" ? unwritten(next.instance) : undefined;
  if (dirty !== undefined) return { waitsFor: dirty };
  const young = all.filter(isAwaited).find((one) => servedMs(one, pace.now) < pace.settleMs);
  if (young)
    return { waitsFor: `${young.name} to stay ready for ${formatDuration(pace.settleMs)} (update.settle)` };
  if (next.instance.target?.restart !== undefined) return undefined;
  if (pace.window !== undefined) return { waitsFor: pace.window, isWindow: true };
  return trialOf(all, outdated, pace) ?? (pace.primary === "manual" ? turnOf(next, members) : undefined);
}

/** Uses the pod's Ready condition. Returns 0 if its time is unknown. */
function servedMs({ pod }: ObservedInstance, now: number): number {
  const since = Date.parse(pod?.readySince ?? "");
  return Number.isNaN(since) ? 0 : now - since;
}

/**
 * A canary is any up-to-date pod that was created since the change, including one replaced by a node drain. A
 * pod that is outdated again after a further change does not count.
 */
function trialOf(
  all: readonly ObservedInstance[],
  outdated: Restarts["outdated"],
  { canary, since }: Pace,
): Held | undefined {
  if (canary === 0) return undefined;
  if (since === undefined) return { waitsFor: "the start of the rollout to be recorded" };
  const tried = all.filter(
    (one) => !outdated.has(one) && Date.parse(one.pod?.createdAt ?? "") >= Date.parse(since),
  );
  if (tried.length < canary) return undefined;
  const names = tried.map(({ name }) => name).join(", ");
  const waitsFor = `approval of the canary update on ${names} (set update.canary to 0 to continue, or revert the change)`;
  return { waitsFor, byPerson: true };
}

export const manualTurn = (name: string): string =>
  `a manual switchover from ${name} (update.primary is manual)`;

/** A single instance cannot switch over, so the user has to delete its pod instead. */
function turnOf({ do: act, instance: { name } }: Next, members: Members): Held | undefined {
  if (act === "switchover") return { waitsFor: manualTurn(name), byPerson: true };
  if (members.leader?.name !== name) return undefined;
  return { waitsFor: `the pod of ${name} to be deleted manually (update.primary is manual)`, byPerson: true };
}
