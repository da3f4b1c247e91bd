/** The reconcilers that create members, remove them, and stop a cluster. */
import type { ConditionReason } from "../../../api/kinds/conditions";
import { resourceNames } from "../../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS } from "../../../api/kinds/permissions";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { RolloutProgress } from "../../core/reconciler/observed";
import type { Reconciler } from "../../core/reconciler/reconciler";
import {
  joinInstanceNames,
  stalledCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { POD_RBAC_PERMISSIONS } from "./podRbac";
import { reconcileInstances } from "./reconcile";
import { reconcileScaleIn } from "./scaleIn";
import { reconcileClusterStop } from "./stop";
import { buildDeletedVolumeEvents, buildDeletedVolumeConditions } from "./deletedVolumeStatus";

/** Runs after the reconcilers that the pods depend on. */
export const instancesReconciler: Reconciler = {
  name: "instances",
  permissions: [
    {
      apiVersion: "apps/v1",
      kinds: ["StatefulSet"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "creates one for each instance",
    },
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      verbs: ["get", "list", "watch"],
      reason: "observes the state of a cluster's pods",
    },
    {
      apiVersion: "v1",
      kinds: ["PersistentVolumeClaim"],
      verbs: ["get", "list", "watch", "create", "patch", "delete"],
      reason:
        "finds retained volumes and creates those of `storage.extra`. Deletes volumes only if the spec requests it, as with `deletion.volumes: delete`, or to rebuild an instance",
    },
    {
      apiVersion: "policy/v1",
      kinds: ["PodDisruptionBudget"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "preserves quorum during node drains. Delete is needed for the same reason as for ConfigMaps",
    },
    ...POD_RBAC_PERMISSIONS,
  ],
  podsDependOnIt: true,
  reconcile: reconcileInstances,
  conditions: (facts) => [
    ...reportClaimProblem(facts),
    ...buildDeletedVolumeConditions(facts),
    ...buildPodProblemConditions(facts),
    ...buildPodRejectionConditions(facts),
  ],
  events: buildDeletedVolumeEvents,
};

/** Runs after the members reconciler, because the leader's status decides which members can be removed. */
export const scaleInReconciler: Reconciler = {
  name: "retirement",
  runsOnlyWhen: "running",
  reconcile: reconcileScaleIn,
  events: ({ observed }) =>
    (observed.scaleIn?.removed ?? []).map(({ name, volume }) => {
      const fate = volume === "retain" ? "is retained" : "is deleted";
      const data =
        volume === "none"
          ? "Its data is deleted with its pod"
          : `Its volume ${resourceNames.dataVolume(name)} ${fate}`;
      return { reason: "MemberRemoved", message: `Removed ${name} from the cluster. ${data}.` };
    }),
};

/** Runs instead of the reconcilers that restart or remove the pods of a running cluster. */
export const clusterStopReconciler: Reconciler = {
  name: "stop",
  runsOnlyWhen: "stopped",
  reconcile: reconcileClusterStop,
};

const STALLED_REASON_BY_POD_PROBLEM: Readonly<Record<string, ConditionReason>> = {
  Unschedulable: "Unschedulable",
  ImagePull: "ImagePull",
  SecretIncomplete: "SecretIncomplete",
  ContainerFailing: "ContainerFailing",
  CreateContainerConfigError: "ContainerFailing",
};

/** With required anti-affinity, a witness that replaces an instance may have to wait for that instance's node. */
const WITNESS_SCHEDULING_GRACE_MS = 120_000;

const isNewUnscheduledWitness = ({ kind, pod }: ObservedInstance, now: Date): boolean =>
  kind === "witness" &&
  pod?.problem?.reason === "Unschedulable" &&
  now.getTime() - Date.parse(pod.createdAt ?? "") < WITNESS_SCHEDULING_GRACE_MS;

/**
 * The problem of a pod that is being replaced says nothing about the current spec. Flux and Helm would fail the
 * release that corrects it.
 */
function isBeingReplaced({ name, pod, target }: ObservedInstance, rollout?: RolloutProgress): boolean {
  if (!rollout?.outdated.some((one) => one.name === name)) return false;
  const isNextStep = !rollout.isOnDelete && target?.isRevisionObserved === false && !target.pendingUpdate;
  return isNextStep || rollout.restarted?.name === name || pod?.terminating === true;
}

/** Reports the first pod problem that needs manual intervention. */
function buildPodProblemConditions({
  cluster,
  observed,
  now,
}: ClusterStatusContext): readonly ConditionFinding[] {
  const needsOwnNode = cluster.spec.pod?.antiAffinity === "required";
  for (const instance of observed.instances ?? []) {
    if (needsOwnNode && isNewUnscheduledWitness(instance, now)) continue;
    if (isBeingReplaced(instance, observed.rollout)) continue;
    const { name, pod } = instance;
    const reason = STALLED_REASON_BY_POD_PROBLEM[pod?.problem?.reason ?? ""];
    if (reason) return [stalledCondition(reason, `${name}: ${pod?.problem?.message}`)];
  }
  return [];
}

function buildPodRejectionConditions({ members }: ClusterStatusContext): readonly ConditionFinding[] {
  const without = members.all.filter(({ podRejection }) => podRejection !== undefined);
  const refused = without[0]?.podRejection;
  if (!refused) return [];
  const pods = without.length === 1 ? "pod" : "pods";
  const message = `Kubernetes cannot create the ${pods} for ${joinInstanceNames(without)}: ${refused.message}`;
  return [stalledCondition(refused.reason, message)];
}

const reportClaimProblem = ({
  observed: { claimProblem },
}: ClusterStatusContext): readonly ConditionFinding[] =>
  claimProblem === undefined ? [] : [stalledCondition("VolumeUnavailable", claimProblem)];
