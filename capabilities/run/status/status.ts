/** Builds a MySQLCluster's status from the reconcilers' observations. */
import { LABEL } from "../../../api/kinds/labels";
import { VOTERS } from "../../../api/kinds/members";
import { imageOf } from "../../../api/mysql/images";
import { isStopped, type Cluster } from "../../cluster/cluster";
import { isDeleted } from "../../cluster/protection";
import { membersFrom, type Members } from "../../cluster/members/members";
import type { Refusal } from "../../../kube/errors";
import { arePodsBlocked, foreignObjectsText } from "../../../kube/foreign";
import { isBlocked } from "../blocked";
import type { Reconciler } from "../reconciler";
import { BUSY_MS, DEGRADED_MS, HELD_MS } from "../pace";
import type { Observed } from "../observed";
import { conditionsOf } from "./conditions";
import type { Blocker, Facts, Phase, Status } from "./facts";
import { pendingOf } from "./pending";
import { isRolling, scaling } from "./scaling";
import { hasNoAccounts } from "./progress";
import { isStarting } from "./stopped";

export interface StatusInput extends Omit<Facts, "cluster" | "members"> {
  /** A request that the API server rejected in this reconcile. */
  readonly refusal?: Refusal;
}

/**
 * Values that are currently unknown, such as the version or the last failover, keep their previous values.
 */
export function statusOf(reconcilers: readonly Reconciler[], cluster: Cluster, given: StatusInput): Status {
  const { observed, clusterId, formerClusterIds, settings } = given;
  const input = withObstacles(given, cluster.metadata.name);
  const members = membersFrom(cluster, observed.instances ?? []);
  const facts: Facts = { ...input, cluster, members };
  const parts = reconcilers.map((reconciler) => reconciler.status?.(facts));
  return {
    ...together(parts),
    phase: phaseOf(cluster, members, isHeldUp(given) ? input : given),
    observedGeneration: cluster.metadata.generation,
    conditions: conditionsOf(reconcilers, facts),
    selector: `${LABEL.cluster}=${cluster.metadata.name},${LABEL.component}=instance,!${LABEL.pool}`,
    image: imageOf("engine", cluster.spec, settings.images),
    clusterId,
    ...(formerClusterIds.length > 0 && { formerClusterIds }),
    pending: pendingOf(facts),
  };
}

/** `backup` is merged field by field, because both the backup and archive reconcilers contribute to it. */
function together(parts: readonly (Partial<Status> | undefined)[]): Partial<Status> {
  const { backup: _each, ...all } = Object.assign({}, ...parts) as Partial<Status>;
  const backup = Object.assign({}, ...parts.map((part) => part?.backup)) as NonNullable<Status["backup"]>;
  return { ...all, ...(Object.keys(backup).length > 0 && { backup }) };
}

/** Reports name conflicts and API server rejections as the blocker, unless there already is one. */
function withObstacles(given: StatusInput, c: string): StatusInput {
  const taken = foreignObjectsText(given.observed.foreign, c);
  const foreign: readonly Blocker[] = taken === undefined ? [] : [{ reason: "NameTaken", message: taken }];
  const all = [...foreign, ...(given.refusal ? [given.refusal] : [])];
  const [first] = all;
  if (!first) return given;
  const message = all.map((one) => one.message).join(" ");
  return { blocker: { reason: first.reason, message }, ...given };
}

/**
 * Checks whether the blocker prevents the voters from being created, instead of affecting only other objects.
 */
function isHeldUp({ observed, refusal }: StatusInput): boolean {
  const voters = (observed.instances ?? []).filter(({ wanted, kind }) => wanted && kind !== "learner");
  return arePodsBlocked(observed.foreign, VOTERS) || (refusal !== undefined && voters.some(isBlocked));
}

export function phaseOf(
  cluster: Cluster,
  members: Members,
  { initialised, blocker, observed }: Pick<StatusInput, "initialised" | "blocker" | "observed">,
): Phase {
  const { spec } = cluster;
  if (isDeleted(cluster)) return "Deleting";
  if (spec.paused === true) return "Paused";
  if (isStopped(cluster)) return isDown(observed) ? "Stopped" : "Updating";
  if (observed.restoring && !blocker) return beginning(observed.restoring);
  if (!initialised) return blocker ? "Failed" : "Creating";
  if (hasNoAccounts(cluster, members)) return "Creating";
  return members.leader ? led(members, observed) : leaderless(cluster, members);
}

function led(members: Members, observed: StatusInput["observed"]): Phase {
  if (scaling({ observed, members }) !== undefined || isRolling(observed)) return "Updating";
  if (members.ready.length < members.all.length) return "Degraded";
  const { refusesWrites, site } = members.leader ?? {};
  const follows = site !== undefined && site.phase !== "writes";
  return refusesWrites === true || follows ? "ReadOnly" : "Ready";
}

function beginning({ failure, isCreation = false }: Observed["restoring"]): Phase {
  if (failure !== undefined) return "Failed";
  return isCreation ? "Creating" : "Restoring";
}

const isDown = ({ stop }: Partial<Observed>): boolean => stop !== undefined && stop.waitsFor === undefined;

function leaderless(cluster: Cluster, members: Members): Phase {
  if (isStarting(cluster, members)) return "Updating";
  // A cluster that was recreated over retained volumes has not served yet, so it cannot have failed.
  if (cluster.status?.phase === "Creating") return "Creating";
  return members.quorum.alive >= members.quorum.needed ? "FailingOver" : "NoQuorum";
}

/** Returns undefined if the watches and the periodic resync are sufficient. */
export function comeAgainMs(
  reconcilers: readonly Reconciler[],
  after: Status,
  observed: Partial<Observed>,
): number | undefined {
  const waits = [paceOf(after, observed), ...reconcilers.map((one) => one.comeAgainMs?.(after, observed))];
  const known = waits.filter((ms) => ms !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

function paceOf({ phase }: Status, { instances = [], restoring }: Partial<Observed>): number | undefined {
  // An administrator must act. If a pod is created anyway, the watch reports it.
  if (phase === "Failed" || (phase === "Creating" && instances.some(({ refused }) => refused)))
    return HELD_MS;
  if (phase === "Deleting") return HELD_MS; // The cluster serves until its final backup completes.
  if (restoring) return HELD_MS; // The watch reports when the restore pod finishes.
  if (phase === "Ready" || phase === "ReadOnly" || phase === "Stopped") return undefined;
  return phase === "Degraded" ? DEGRADED_MS : BUSY_MS;
}
