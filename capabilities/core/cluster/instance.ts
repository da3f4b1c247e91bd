import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MyCnfOptions } from "../../../api/plan/effectiveOptions";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { PodTemplateGroup, MemberKind } from "../../../api/kinds/members";
import type { PersistentApiRejection } from "../../../lib/kube/errors";
import type { StatefulSet } from "../../../lib/kube/objects";
import type { PodProblem } from "./pods/podProblem";
import type { PendingPodResize } from "./pods/podResize";

export interface StatefulSetUpdate {
  readonly stored: StatefulSet;
  readonly desired: StatefulSet;
}

/** The state of one member in one reconcile, as reported by Kubernetes and by its agent. */
export interface ObservedInstance {
  readonly name: string;
  /** False if the member is no longer in the spec, after a scale-in. */
  readonly isInSpec: boolean;
  /**
   * The member is in the spec, but its previous pod and volume are being deleted, after a scale-in or for an
   * automatic replacement. It is left out of the agents' intent until they are gone.
   */
  readonly isBeingRemoved?: boolean;
  readonly kind: MemberKind;
  readonly group: PodTemplateGroup;
  /** The StatefulSet's replica count when the reconcile started. Absent if there is no StatefulSet. */
  readonly replicas?: number;
  /** The StatefulSet of an instance in the spec, before this reconcile applied it. */
  readonly storedStatefulSet?: StatefulSet;
  /** The MySQLBackup from which the volume is being populated. The member has no pod until that finishes. */
  readonly populatingFrom?: string;
  /** The desired state of the pod and mysqld. Absent if the member is no longer in the spec. */
  readonly target?: {
    readonly revision: string;
    readonly image?: string;
    /** Absent on the witness. */
    readonly options?: MyCnfOptions;
    /**
     * A restart requested by a MySQLOperation or kubectl. With `force`, it does not wait for all other
     * members to be ready.
     */
    readonly restart?: { readonly reason: string; readonly force: boolean };
    /** Why CPU and memory could not be resized in place. */
    readonly resizeFailure?: string;
    /** A `waitsFor` phrase, set while the pod must be neither created nor restarted. */
    readonly blockedBy?: string;
    /** Set by `spec.readOnly`: as the primary, this member must reject client writes. */
    readonly refusesWrites?: true;
    /** Kubernetes has observed this revision of the StatefulSet, so a new pod will use it. */
    readonly isRevisionObserved: boolean;
    /** Set if the new pod template is applied only after its preflight checks (ADR 0050). */
    readonly pendingUpdate?: StatefulSetUpdate;
  };
  readonly pod?: {
    readonly uid?: string;
    readonly ip?: string;
    readonly node?: string;
    /** The node's zone, if Kubernetes labels pods with it. */
    readonly zone?: string;
    readonly phase?: string;
    /** When the pod was created, and when it last became Ready (RFC 3339). */
    readonly createdAt?: string;
    readonly readySince?: string;
    readonly terminating: boolean;
    /** The pod is terminating, but its kubelet is not completing that, usually because the node is down. */
    readonly isStuckTerminating?: true;
    /** The pod is from before the previous release (pods/olderPods.ts). */
    readonly isTooOld?: true;
    /** No main container has run yet. A pod that waits for a volume or a scheduler reports no error. */
    readonly neverStarted?: true;
    /** Why the pod is not running, such as Unschedulable, with the message from Kubernetes. */
    readonly problem?: PodProblem;
    /** The options with which mysqld first started in this pod. */
    readonly startupOptions?: MyCnfOptions;
    /** The revision of the pod template. Absent on pods from a release that did not record it. */
    readonly revision?: string;
    /** The MySQL image that was requested for this pod. A webhook may have rewritten the container's image. */
    readonly image?: string;
    /** The memory limit of the MySQL container, or its request if it has no limit. */
    readonly memoryBytes?: number;
    readonly memoryLimitBytes?: number;
    /** Set if the last MySQL container was OOM-killed. `restartedAt` is absent until another one is running. */
    readonly oomKill?: { readonly at: string; readonly restartedAt?: string };
  };
  /** A pending in-place resize. Absent if none is needed, or if the pod will be restarted instead. */
  readonly pendingResize?: PendingPodResize;
  /** The PersistentVolumeClaim was deleted while in use, and will disappear with the pod. */
  readonly volumeDeleted?: true;
  /** The data is in an emptyDir volume (`spec.storage.emptyDir`), and will disappear with the pod. */
  readonly usesEmptyDir?: true;
  /** Why Kubernetes refuses to create the pod. */
  readonly podRejection?: PersistentApiRejection;
  /** The pod is running, but the controller has no TLS credentials that match those of its agent. */
  readonly certificateMismatch?: true;
  /** The status reported by the agent. Absent if the agent did not respond. */
  readonly member?: MemberStatus;
}

export const formatPodProblem = ({ container, message }: PodProblem): string =>
  container === undefined ? `pod: ${message}` : `pod, container ${container}: ${message}`;

/** The errant transactions of an unresponsive member are still on its volume, so its last report applies. */
export const getErrantGtids = (
  { name, member }: Pick<ObservedInstance, "name" | "member">,
  { status }: Pick<MySQLCluster, "status">,
): string => (member ?? status?.members?.find((one) => one.name === name))?.errant ?? "";

/** Checks whether the pod will be recreated with another MySQL image, which requires a clean shutdown. */
export function isImageUpgradePending({ pod, target }: Pick<ObservedInstance, "pod" | "target">): boolean {
  if (pod?.image === undefined || target?.image === undefined) return false;
  return pod.image !== target.image && pod.revision !== target.revision;
}

/** Returns a phrase to print after "<name>: ". The agent's report takes precedence over the pod's state. */
export function describeInstanceState({
  pod,
  member,
  podRejection,
  populatingFrom,
  certificateMismatch,
}: ObservedInstance): string {
  if (member) return member.phase || member.mysqld;
  if (!pod && populatingFrom !== undefined) return `populating the volume from MySQLBackup ${populatingFrom}`;
  if (!pod) return podRejection ? `pod cannot be created: ${podRejection.message}` : "pod does not exist yet";
  if (pod.problem) return formatPodProblem(pod.problem);
  if (pod.terminating) return "pod is terminating";
  if (certificateMismatch) return "agent's certificate does not match the cluster's Secrets";
  return pod.phase === "Running" ? "agent is not responding" : `pod is ${pod.phase ?? "Pending"}`;
}

export const isCorrupt = ({ member }: ObservedInstance): boolean => member?.corruption !== undefined;

/** The CRD's limits for `status.members[].corruptTables`. */
const CORRUPT_TABLE_LIMITS = { count: 16, nameLength: 256 };

/** Returns undefined if the data is intact. A member that does not respond has not been repaired. */
export function getCorruptTables(
  { name, member }: ObservedInstance,
  { status }: Pick<MySQLCluster, "status">,
): readonly string[] | undefined {
  if (!member) return status?.members?.find((one) => one.name === name)?.corruptTables;
  const { count, nameLength } = CORRUPT_TABLE_LIMITS;
  return member.corruption?.tables.slice(0, count).map((table) => table.slice(0, nameLength));
}

export const hasStartupProblem = ({
  pod,
  podRejection,
  member,
}: Pick<ObservedInstance, "pod" | "podRejection" | "member">): boolean =>
  [pod?.problem, podRejection, member?.cause, member?.startupFailure].some(
    (problem) => problem !== undefined,
  );
