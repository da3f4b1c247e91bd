/**
 * The status of a MySQLCluster from what was observed: each feature's part, and what they amount to. Pure.
 */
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
  /** What the API server would not do in this run. */
  readonly refusal?: Refusal;
}

/**
 * The whole status. What nobody knows now (a version, the last failover) stays as the previous status has it.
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

/** Two features may tell of one block: of `backup` the backups and the archive. */
function together(parts: readonly (Partial<Status> | undefined)[]): Partial<Status> {
  const { backup: _each, ...all } = Object.assign({}, ...parts) as Partial<Status>;
  const backup = Object.assign({}, ...parts.map((part) => part?.backup)) as NonNullable<Status["backup"]>;
  return { ...all, ...(Object.keys(backup).length > 0 && { backup }) };
}

/** Foreign objects and what the API server refuses are in the way, where nothing worse is. */
function withObstacles(given: StatusInput, c: string): StatusInput {
  const taken = foreignObjectsText(given.observed.foreign, c);
  const foreign: readonly Blocker[] = taken === undefined ? [] : [{ reason: "NameTaken", message: taken }];
  const all = [...foreign, ...(given.refusal ? [given.refusal] : [])];
  const [first] = all;
  if (!first) return given;
  const message = all.map((one) => one.message).join(" ");
  return { blocker: { reason: first.reason, message }, ...given };
}

/** Whether the cluster cannot be made for that; else it is only without what is in the way. */
function isHeldUp({ observed, refusal }: StatusInput): boolean {
  const voters = (observed.instances ?? []).filter(({ wanted, kind }) => wanted && kind !== "learner");
  return arePodsBlocked(observed.foreign, VOTERS) || (refusal !== undefined && voters.some(isBlocked));
}

/** In one word what the cluster is doing. */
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

/** Its first data are made. */
function beginning({ failure, isCreation = false }: Observed["restoring"]): Phase {
  if (failure !== undefined) return "Failed";
  return isCreation ? "Creating" : "Restoring";
}

const isDown = ({ stop }: Partial<Observed>): boolean => stop !== undefined && stop.waitsFor === undefined;

function leaderless(cluster: Cluster, members: Members): Phase {
  if (isStarting(cluster, members)) return "Updating";
  // Made anew over retained volumes: what never served cannot have failed.
  if (cluster.status?.phase === "Creating") return "Creating";
  return members.quorum.alive >= members.quorum.needed ? "FailingOver" : "NoQuorum";
}

/** How soon the cluster is to be looked at again, ms; undefined = a watch, or the sweep, is soon enough. */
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
  // A person has to act; a pod that comes all the same is heard of.
  if (phase === "Failed" || (phase === "Creating" && instances.some(({ refused }) => refused)))
    return HELD_MS;
  if (phase === "Deleting") return HELD_MS; // Serves until its last backup is done.
  if (restoring) return HELD_MS; // Its pod says at once that it has ended.
  if (phase === "Ready" || phase === "ReadOnly" || phase === "Stopped") return undefined;
  return phase === "Degraded" ? DEGRADED_MS : BUSY_MS;
}
