/**
 * Decides the next step of a rolling restart (architecture.md, Rolling changes). Learners, the witness and
 * the replicas restart one at a time, and each has to catch up before the next. A switchover follows, and the
 * former primary restarts last. The rollout waits while a member is unavailable. Pure.
 */
import { isAwaited, isBlocked } from "../run/blocked";
import { commandedNow, restartable } from "../run/requestedRestarts";
import { restartsOf, type Restarts } from "../run/restarts";
import { inTrouble, type ObservedInstance } from "../cluster/instance";
import type { Members } from "../cluster/members/members";
import { neededFor } from "../cluster/onlyCopy";
import { AT_ONCE, holdOf, type Pace } from "./pace";

export interface RolloutInput {
  readonly members: Members;
  readonly strategy: "rolling" | "onDelete";
  /** Defaults to no delays. */
  readonly pace?: Pace;
  /** A membership change that has to finish first. */
  readonly busy?: string;
  /** The last disruptive action, if its effect has not been observed yet. */
  readonly settling?: string;
  /** An in-place restore that has not been concluded, and the instance that holds the previous data. */
  readonly exchange?: { readonly name: string; readonly keptOn?: string };
}

export type Step =
  | { readonly do: "nothing" }
  | { readonly do: "wait"; readonly waitsFor: string; readonly byPerson?: true; readonly isWindow?: true }
  /** Only pools that need user action remain, so other work may proceed. */
  | { readonly do: "pause"; readonly waitsFor: string }
  | { readonly do: "restart"; readonly instance: ObservedInstance; readonly why: string }
  | { readonly do: "handOver"; readonly from: ObservedInstance; readonly why: string };

const wait = (waitsFor: string): Step => ({ do: "wait", waitsFor });

/** Called in every reconciliation. No state is kept between calls. */
export function decideRollout(input: RolloutInput): Step {
  const { members, strategy } = input;
  const restarts = restartsOf(members.all, members.leader?.name);
  const all = [...restarts.outdated.keys()];
  if (all.length === 0) return { do: "nothing" };
  const due = restartable(all, strategy);
  if (due.length === 0) return wait(`the pods of ${namesOf(all)} to be deleted manually`);
  const held = due.filter(isBlocked);
  // A blocked voter is never skipped, because a source must not run a newer version than its replicas.
  const first = held.find(({ kind }) => kind !== "learner");
  if (first) return wait(first.target?.blockedBy ?? "");
  const old = due.filter((instance) => !held.includes(instance));
  return old.length > 0
    ? decideNext(old, restarts, input)
    : { do: "pause", waitsFor: held[0]?.target?.blockedBy ?? "" };
}

/** `candidates` holds at least one instance that may be restarted. */
function decideNext(old: readonly ObservedInstance[], restarts: Restarts, input: RolloutInput): Step {
  const { outdated, steps } = restarts;
  const { members, busy, settling, exchange } = input;
  const staysFor = (instance: ObservedInstance) => neededFor(instance, members, exchange);
  if (settling !== undefined) return wait(settling);
  const unsettled = old.find(({ target }) => target?.settled !== true);
  if (unsettled) return wait(`Kubernetes to observe the new pod template of ${unsettled.name}`);
  // Replacing a pod that is not running is harmless. This lets a spec change fix a nonexistent image.
  const stuck = old.find(
    (one) =>
      one.pod?.trouble && !one.pod.terminating && one.member === undefined && staysFor(one) === undefined,
  );
  if (stuck) return restart(stuck);
  if (busy !== undefined) return wait(busy);
  const commanded = commandedNow(old, restarts, members);
  if (commanded)
    return commanded.do === "restart" ? restart(commanded.instance) : handOver(commanded.instance);
  const { broken, waitsFor: unfit } = illnessOf(old, members);
  if (broken) return restart(broken);
  if (unfit !== undefined) return wait(unfit);
  const next = steps.find(({ instance }) => old.includes(instance));
  if (!next || !members.leader) return wait("a primary");
  const held = holdOf(next, { members, outdated }, input.pace ?? AT_ONCE);
  if (held) return { do: "wait", ...held };
  return next.do === "switchover" ? handOver(next.instance) : restart(next.instance);

  function restart(instance: ObservedInstance): Step {
    const waitsFor = staysFor(instance);
    if (waitsFor !== undefined) return wait(waitsFor);
    return { do: "restart", instance, why: outdated.get(instance) ?? "" };
  }
  function handOver(from: ObservedInstance): Step {
    return { do: "handOver", from, why: outdated.get(from) ?? "" };
  }
}

/** Finds the unready instances to wait for, or a `broken` instance whose pod may be replaced regardless. */
function illnessOf(
  old: readonly ObservedInstance[],
  members: Members,
): { readonly broken?: ObservedInstance; readonly waitsFor?: string } {
  const broken = old.find(isBroken);
  const unfit = members.all.filter(isAwaited).flatMap((instance) => {
    if (instance === broken) return [];
    const why = members.lacks(instance) ?? (old.includes(instance) ? undefined : troubleBeside(instance));
    return why === undefined ? [] : [`${instance.name} to become ready (${why}${remedyOf(instance)})`];
  });
  // The broken instance's agent still votes. While another member is down, the primary may depend on that
  // vote.
  if (broken && (unfit.length === 0 || !members.leader || members.mayLose(broken))) return { broken };
  return unfit.length > 0 ? { waitsFor: unfit.join(" and ") } : {};
}

/**
 * A sidecar that fails in an updated pod would also fail in the others, so it halts the rollout. Outdated
 * pods are not checked, because their restart may fix the sidecar.
 */
const troubleBeside = ({ pod }: ObservedInstance): string | undefined =>
  pod?.trouble && inTrouble(pod.trouble);

/** Matches MySQL's own error for a data directory that a newer series has opened. */
const remedyOf = ({ name, member }: ObservedInstance): string =>
  /server downgrade/.test(member?.cause ?? "")
    ? `. To rebuild it, run: kubectl porpoise rebuild ${name}`
    : "";

/** Whether mysqld exits during startup. Such a pod is replaced, so that a spec change can fix it. */
const isBroken = ({ pod, member }: ObservedInstance): boolean =>
  pod?.terminating === false && member?.cause !== undefined && !member.ready && member.mysqld !== "running";

const namesOf = (instances: readonly ObservedInstance[]): string =>
  instances.map(({ name }) => name).join(", ");
