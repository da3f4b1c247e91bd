/**
 * Applies the table of waits (api/plan/waitTable.ts) to the observed cluster. Work that a restore holds back does not
 * count as being in progress, because the restore would otherwise wait for itself. Pure.
 */
import {
  BACKUP_WAIT_MINUTES,
  WAIT_TABLE,
  type Activity,
  type BlockingActivity,
} from "../../../api/plan/waitTable";
import { formatRfc3339 } from "../../../lib/kube/time";
import { isStopRequested } from "../cluster/cluster";
import type { ReconcileContext } from "../reconciler/context";
import { isMemberPodBlocked } from "../reconciler/podBlockers";
import { planRollingRestart } from "../restarts/restarts";
import { isRollingRestartActive, listMembershipChanges } from "./scaling";

export type WaitState = Pick<ReconcileContext, "cluster" | "members" | "observed" | "now">;

/** `findWait` for a given state, as the pure decisions receive it. */
export type WaitLookup = (activity: Activity, instance?: string) => string | undefined;

/**
 * Returns a `waitsFor` phrase that includes the way to end the wait, or undefined if the activity may proceed.
 * `instance` is the instance that the activity would disrupt.
 */
export function findWait(state: WaitState, activity: Activity, instance?: string): string | undefined {
  for (const other of WAIT_TABLE[activity].waitsFor ?? []) {
    const wait = OBSERVERS[other](state, instance);
    if (wait !== undefined) return wait;
  }
  return undefined;
}

export const describeOperationWait = (name: string): string =>
  `MySQLOperation ${name} to finish (to cancel it, set its spec.cancel: true)`;

const ROLLOUT_WAIT =
  "the rolling restart to finish (see status.rollout; to cancel it, undo the change of the spec)";
/** Leaves room for the remedy in status fields of 500 characters. */
const MAX_SCALING_DETAIL_LENGTH = 400;

/** Each function describes its activity if that is in progress. */
const OBSERVERS: Readonly<
  Record<BlockingActivity, (state: WaitState, instance?: string) => string | undefined>
> = {
  stop: ({ cluster }) =>
    isStopRequested(cluster)
      ? `cluster ${cluster.metadata.name} to be started (set its spec.stopped: false)`
      : undefined,
  backup: ({ observed: { backups } }) =>
    backups?.runningBackup && `MySQLBackup ${backups.runningBackup} to finish (to cancel it, delete it)`,
  backupCopy: describeBackupCopy,
  dataSwap: ({ observed: { inPlaceRestore } }) =>
    inPlaceRestore?.isSwapping
      ? `MySQLRestore ${inPlaceRestore.name} to finish swapping the data (if it stalls, follow the advice in its status)`
      : undefined,
  scaling: describeScaling,
  rollout: (state) => (isRolloutInProgress(state) ? ROLLOUT_WAIT : undefined),
  pendingRestart: ({ members }) =>
    planRollingRestart(members.all).outdated.size > 0 ? ROLLOUT_WAIT : undefined,
  operation: ({ observed: { operation } }) =>
    operation?.state === "running" ? describeOperationWait(operation.name) : undefined,
  nextOperation: ({ observed: { operation } }) =>
    operation?.state === "idle" ? describeOperationWait(operation.name) : undefined,
  restore: describeRestore,
  restoreVolume: (state, instance) =>
    instance !== undefined && isHeldByRestore(state, instance)
      ? `${describeRestore(state)}, because it uses the volume of ${instance}`
      : undefined,
};

function describeRestore({ observed: { inPlaceRestore } }: WaitState): string | undefined {
  if (!inPlaceRestore) return undefined;
  return inPlaceRestore.conclusion === "awaited"
    ? `MySQLRestore ${inPlaceRestore.name} to be concluded (set its spec.conclude to accept or revert)`
    : `MySQLRestore ${inPlaceRestore.name} to finish (to abandon it, delete it)`;
}

/** An accepted restore only needs the instance to respond, which may take a rebuild. */
function isHeldByRestore({ members, observed: { inPlaceRestore } }: WaitState, instance: string): boolean {
  if (inPlaceRestore?.preRestoreDataOn !== instance) return false;
  return inPlaceRestore.conclusion !== "accept" || !members.all.some(({ name }) => name === instance);
}

/** The restart of an instance whose volume is marked for deletion would delete the data that a restore keeps there. */
export const isRolloutHeldByRestore = (state: WaitState): boolean =>
  state.members.all.some(({ name, volumeDeleted }) => volumeDeleted && isHeldByRestore(state, name));

/** Before the rollout reconciler has run, only the pods reflect a change that has just been made. */
function isRolloutInProgress(state: WaitState): boolean {
  const { cluster, members, observed } = state;
  if (isRolloutHeldByRestore(state)) return false;
  if (observed.rollout) return isRollingRestartActive(observed);
  const outdated = [...planRollingRestart(members.all).outdated.keys()];
  return cluster.spec.update.strategy === "rolling" && !outdated.every(isMemberPodBlocked);
}

function describeScaling(state: WaitState): string | undefined {
  const { waiting = [], removed = [] } = state.observed.scaleIn ?? {};
  const scaleIn = { removed, waiting: waiting.filter(({ name }) => !isHeldByRestore(state, name)) };
  const changes = listMembershipChanges({ members: state.members, observed: { scaleIn } });
  if (changes.length === 0) return undefined;
  const detail = changes.join(". ").slice(0, MAX_SCALING_DETAIL_LENGTH);
  return `scaling to complete (${detail}; to cancel a change of the instance count, undo it)`;
}

/** Successive backups cannot extend the wait, because a backup copies nothing until its pod has started. */
function describeBackupCopy({ cluster, observed, now }: WaitState, instance?: string): string | undefined {
  const copy = observed.backups?.copy;
  if (!copy || copy.source !== instance) return undefined;
  const since = cluster.status?.rollout?.since ?? formatRfc3339(now);
  const until = new Date(
    Math.max(Date.parse(since), Date.parse(copy.startTime)) + BACKUP_WAIT_MINUTES * 60_000,
  );
  return now < until
    ? `MySQLBackup ${copy.name} to finish copying ${instance}, until ${formatRfc3339(until)} at the latest (to cancel the backup, delete it)`
    : undefined;
}
