/**
 * The promote operation. A planned promotion moves spec.replicaOf to the source cluster, which triggers a
 * switchover between the sites (capabilities/sites). The operation waits for the switchover, and reverts both
 * specs if the source remains the writer.
 */
import { qualifiedName, switchoverDenial } from "../../api/kinds/access";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { isFar, movesIn } from "../../api/kinds/outside";
import type { Context } from "../run/context";
import { clusterRef, placeIn } from "../run/otherCluster";
import { placeNamed } from "../run/otherSite";
import {
  beforeOf,
  cancelled,
  recorded,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import { askFar, isAskingFar } from "./askFar";
import { cutOver, isCutOver } from "./cutOver";
import type { RecordStatus, StepNow } from "./record";
import { isForced, takeByForce } from "./takeByForce";

const MOVE = "move spec.replicaOf";
const OPEN = "take the writes";

interface Move {
  readonly do: "move";
  /** The cluster that becomes the replica. */
  readonly follower: "source" | "this";
}

interface Facts {
  /** The source's status message about the switchover. */
  readonly told?: string;
  /** What the operation has to wait for before it may change the source's spec. */
  readonly obstacle?: string;
}

const steps = (move: StepNow["phase"], open: StepNow["phase"]): readonly StepNow[] => [
  { name: MOVE, phase: move },
  { name: OPEN, phase: open },
];

const sourceOf = (situation: Situation): string =>
  beforeOf(situation, "source") ?? situation.cluster.status?.replicaOf?.source ?? "";

/**
 * Reads the source's status, because only the source's reconciliation measures how far this cluster is
 * behind.
 */
async function read({ kube }: Context, situation: Situation): Promise<Facts> {
  const place = placeIn(sourceOf(situation));
  const source = place && (await kube.get<MySQLCluster>(clusterRef(place)));
  if (!source) return { obstacle: `cluster ${sourceOf(situation)}, which does not exist` };
  const obstacle = findObstacle(situation.cluster, source);
  if (obstacle !== undefined) return { obstacle };
  const { state, message } = source.status?.replicaOf ?? {};
  return state === "Writing" && message !== undefined ? { told: message.replace(/\.$/, "") } : {};
}

/** The controller's own patches bypass admission, so it checks consent itself in every run. */
function findObstacle(own: MySQLCluster, source: MySQLCluster): string | undefined {
  const name = qualifiedName(source);
  const denial = switchoverDenial(own, source);
  if (denial) return denial.waitsFor;
  if (namesAnother(own, source)) return `spec.replicaOf to refer to ${name}, the source in status.replicaOf`;
  return namesAnother(source, own)
    ? `${name} to become the writer (its spec.replicaOf refers to a third cluster)`
    : undefined;
}

function namesAnother(cluster: MySQLCluster, expected: MySQLCluster): boolean {
  const { replicaOf } = cluster.spec;
  const named = placeNamed(cluster, replicaOf) ?? {};
  return replicaOf !== undefined && qualifiedName({ metadata: named }) !== qualifiedName(expected);
}

const takesWrites = ({ members: { leader } }: Situation): boolean => leader?.site?.phase === "writes";
const isMoved = ({ cluster }: Situation): boolean => cluster.spec.replicaOf === undefined;

const planned: Procedure<Facts, Move> = {
  read,
  begin(situation) {
    const { cluster, members } = situation;
    const { replicaOf } = cluster.spec;
    const source = cluster.status?.replicaOf?.source;
    if (replicaOf === undefined || source === undefined)
      return { waitsFor: "spec.replicaOf to be set (this is not a replica cluster)" };
    const { state = "", message = state } = cluster.status?.replicaOf ?? {};
    // The status may be stale. A cluster that still accepts writes has to become a replica first.
    const isFollower = members.leader?.site?.phase === "follows";
    if (state !== "Following" || !isFollower)
      return { waitsFor: `this cluster to replicate from ${source}: ${message.replace(/\.$/, "")}` };
    if (situation.obstacle !== undefined) return { waitsFor: situation.obstacle };
    return { steps: steps("Pending", "Pending"), before: { source } };
  },
  next(situation) {
    if (situation.obstacle !== undefined && !(isMoved(situation) && takesWrites(situation)))
      return { steps: situation.operation.status?.steps ?? [], waitsFor: situation.obstacle };
    if (!isMoved(situation))
      return { steps: steps("Running", "Pending"), effect: { do: "move", follower: "source" } };
    const source = sourceOf(situation);
    if (!takesWrites(situation)) {
      const why = situation.told === undefined ? "" : `. ${situation.told}`;
      return { steps: steps("Succeeded", "Running"), waitsFor: `${source} to switch over${why}` };
    }
    const { name, namespace } = situation.cluster.metadata;
    const end = succeeded(
      `Promoted ${namespace}/${name}: it now accepts writes, and ${source} replicates from it.`,
    );
    return { steps: steps("Succeeded", "Succeeded"), end };
  },
  isWhole: ({ steps: known = [] }) => known.every(({ phase }) => phase === "Pending"),
  cancel(situation) {
    if (takesWrites(situation)) return planned.next(situation);
    const { steps: known = [] } = situation.operation.status ?? {};
    return {
      steps: known,
      ...putBack(situation),
      end: cancelled("Cancelled. This cluster is still a replica."),
    };
  },
  giveUp: (situation) => (takesWrites(situation) ? {} : putBack(situation)),
  act: move,
};

/** The kind of promotion is recorded when the operation starts, and never changes. */
function onRecord(record: RecordStatus): Procedure {
  if (isCutOver(record)) return cutOver;
  if (isForced(record)) return takeByForce;
  return isAskingFar(record) ? askFar : planned;
}

function of({ operation: { spec, status }, cluster }: Situation): Procedure {
  if (status?.phase === "Running") return onRecord(status);
  if (movesIn(cluster.spec)) return cutOver;
  if (spec.promote?.mode === "forced") return takeByForce;
  return isFar(cluster.spec) ? askFar : planned;
}

export const promote: Procedure = {
  read: async (context, situation) => (await of(situation).read?.(context, situation)) ?? {},
  begin: (situation) => of(situation).begin(situation),
  next: (situation) => of(situation).next(situation),
  isWhole: (record) => onRecord(record).isWhole(record),
  cancel: (situation) => of(situation).cancel(situation),
  giveUp: (situation, end) => of(situation).giveUp?.(situation, end) ?? {},
  act: async (context, situation, effect) => of(situation).act?.(context, situation, effect),
};

/** No switchover starts once both specs are restored. */
function putBack(situation: Situation): Pick<Decision<Move>, "effect"> {
  const isBegun = recorded(situation, MOVE)?.phase !== "Pending";
  return isBegun ? { effect: { do: "move", follower: "this" } } : {};
}

/** Patches the future replica first. Nothing happens until the other cluster's replicaOf is removed. */
async function move(
  { kube, cluster }: Context,
  situation: Situation & Facts,
  { follower }: Move,
): Promise<undefined> {
  const source = placeIn(sourceOf(situation));
  if (!source) return;
  const own = cluster.metadata;
  const patchOwn = (replicaOf: object | null) => kube.patch(clusterRef(own), { spec: { replicaOf } });
  const patchSource = (replicaOf: object | null) => kube.patch(clusterRef(source), { spec: { replicaOf } });
  if (follower === "source") {
    await patchSource({ cluster: own.name, namespace: own.namespace });
    await patchOwn(null);
    return;
  }
  // Restoring this cluster's own spec is enough to stop the switchover, and needs nobody's consent.
  if (isMoved(situation)) await patchOwn({ cluster: source.name, namespace: source.namespace });
  if (situation.obstacle === undefined) await patchSource(null);
}
