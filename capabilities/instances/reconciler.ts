/** The reconcilers that create members, remove them, and stop a cluster. */
import type { Reason } from "../../api/kinds/conditions";
import { names } from "../../api/kinds/names";
import { KEEP } from "../../api/kinds/rights";
import type { Reconciler } from "../run/reconciler";
import { namesOf, stuck, type Facts, type Finding } from "../run/status/facts";
import { ACCESS } from "./access";
import { reconcileInstances } from "./reconcile";
import { reconcileRetirement } from "./retire";
import { reconcileStop } from "./stop";
import { deletedEvents, volumesDeleted } from "./volumesDeleted";

/** Runs after the reconcilers that the pods depend on. */
export const instancesReconciler: Reconciler = {
  name: "instances",
  rights: [
    { apiVersion: "apps/v1", kinds: ["StatefulSet"], verbs: KEEP, why: "creates one for each instance" },
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      verbs: ["get", "list", "watch"],
      why: "observes the state of a cluster's pods",
    },
    {
      apiVersion: "v1",
      kinds: ["PersistentVolumeClaim"],
      verbs: ["get", "list", "watch", "create", "patch", "delete"],
      why: "finds retained volumes and creates those of `storage.extra`. Deletes volumes only if the spec requests it, as with `deletion.volumes: delete`, or to rebuild an instance",
    },
    {
      apiVersion: "policy/v1",
      kinds: ["PodDisruptionBudget"],
      verbs: KEEP,
      why: "preserves quorum during node drains. Delete is needed for the same reason as for ConfigMaps",
    },
    ...ACCESS,
  ],
  podsDependOnIt: true,
  reconcile: reconcileInstances,
  conditions: (facts) => [...volumesDeleted(facts), ...podTrouble(facts), ...podsRefused(facts)],
  events: deletedEvents,
};

/** Runs after the members reconciler, because the leader's status decides which members can be removed. */
export const scaleInReconciler: Reconciler = {
  name: "retirement",
  only: "running",
  reconcile: reconcileRetirement,
  events: ({ observed }) =>
    (observed.retirement?.removed ?? []).map(({ name, volume }) => {
      const fate = volume === "retain" ? "is retained" : "is deleted";
      const data =
        volume === "none"
          ? "Its data is deleted with its pod"
          : `Its volume ${names.dataVolume(name)} ${fate}`;
      return {
        reason: "MemberRemoved",
        message: `Removed ${name} from the cluster. ${data}.`,
      };
    }),
};

/** Runs instead of the reconcilers that restart or remove the pods of a running cluster. */
export const clusterStopReconciler: Reconciler = {
  name: "stop",
  only: "stopped",
  reconcile: reconcileStop,
};

/** Reports a pod problem that needs manual intervention. */
function podTrouble({ observed }: Facts): readonly Finding[] {
  const told = ["Unschedulable", "ImagePull", "SecretIncomplete"];
  const troubled = (observed.instances ?? []).find(({ pod }) => told.includes(pod?.trouble?.reason ?? ""));
  const trouble = troubled?.pod?.trouble;
  return troubled && trouble ? [stuck(trouble.reason as Reason, `${troubled.name}: ${trouble.message}`)] : [];
}

function podsRefused({ members }: Facts): readonly Finding[] {
  const without = members.all.filter(({ refused }) => refused !== undefined);
  const refused = without[0]?.refused;
  if (!refused) return [];
  const pods = without.length === 1 ? "pod" : "pods";
  const message = `Kubernetes cannot create the ${pods} for ${namesOf(without)}: ${refused.message}`;
  return [stuck(refused.reason, message)];
}
