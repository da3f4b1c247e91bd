/** Reads the state that the rules judge. The facts about instances do not come from the cluster's status. */
import { LABEL } from "../../../api/kinds/labels";
import { listDeclaredMembers } from "../../../api/kinds/members";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";

export interface Instance {
  readonly name: string;
  /** The UIDs are absent once the object is being deleted. */
  readonly podUid?: string;
  readonly claimUid?: string;
  readonly member?: MemberStatus;
  /** The member is ready and all containers are running. */
  readonly isHealthy: boolean;
  /** Why Kubernetes does not even try to run the pod. Such a cause can be known beforehand. */
  readonly podBlocker?: string;
}

interface Event extends KubeObject {
  readonly reason: string;
  readonly message: string;
  readonly count?: number;
  readonly involvedObject: { readonly kind: string };
}

export interface Observation {
  readonly nowMs: number;
  readonly cluster: MySQLCluster;
  /** The instances that the spec asks for. */
  readonly instances: readonly Instance[];
  readonly primary?: string;
  readonly operations: readonly MySQLOperation[];
  readonly events: readonly Event[];
  /** Only the simulation knows the errors of the last reconcile, and which processes ran out of memory. */
  readonly reconcileErrors?: readonly string[];
  readonly isOutOfMemory?: boolean;
}

export async function readObservation(
  kube: Pick<KubeClient, "list">,
  namespace: string,
  nowMs: number,
  readMember: (pod: Pod) => Promise<MemberStatus | undefined>,
): Promise<Observation> {
  const list = <T extends KubeObject>(kind: string) =>
    kube.list<T>({ apiVersion: kind.startsWith("MySQL") ? "porpoise.dev/v1" : "v1", kind, namespace });
  // Reports are read before the facts, so that a report is never newer than the facts that it describes.
  const [[cluster], operations, events] = await Promise.all([
    list<MySQLCluster>("MySQLCluster"),
    list<MySQLOperation>("MySQLOperation"),
    list<Event>("Event"),
  ]);
  if (!cluster) throw new Error(`namespace ${namespace} has no MySQLCluster`);
  const [pods, claims] = await Promise.all([list<Pod>("Pod"), list("PersistentVolumeClaim")]);
  const instancePods = pods.filter(({ metadata }) => metadata.labels?.[LABEL.component] === "instance");
  const members = await Promise.all(instancePods.map(readMember));
  const instances = listDeclaredMembers(cluster).map(({ name }): Instance => {
    const pod = findLive(pods, `${name}-0`);
    const member = members.find((candidate) => candidate?.name === name);
    const isRunning = pod?.status?.containerStatuses?.every(({ state }) => state?.running) === true;
    return {
      name,
      podUid: pod?.metadata.uid,
      claimUid: findLive(claims, `data-${name}-0`)?.metadata.uid,
      member,
      isHealthy: isRunning && member?.ready === true,
      podBlocker: findPodBlocker(pod),
    };
  });
  return {
    nowMs,
    cluster,
    instances,
    primary: members.find((member) => member?.role === "primary" && member.ready)?.name,
    operations: operations.filter(
      ({ spec }) => spec.cluster === "shop" && spec.clusterNamespace === undefined,
    ),
    events: events.filter(({ involvedObject }) => involvedObject.kind === "MySQLCluster"),
  };
}

const findLive = <T extends KubeObject>(objects: readonly T[], name: string): T | undefined =>
  objects.find(({ metadata }) => metadata.name === name && metadata.deletionTimestamp === undefined);

function findPodBlocker(pod: Pod | undefined): string | undefined {
  if (!pod) return "the pod cannot be created";
  const { conditions = [], initContainerStatuses = [], containerStatuses = [], podIP } = pod.status ?? {};
  if (pod.spec?.nodeName === undefined)
    return conditions.find(({ type }) => type === "PodScheduled")?.message ?? "no scheduler handles the pod";
  if (podIP === undefined) return "a volume cannot be mounted";
  return [...initContainerStatuses, ...containerStatuses]
    .map(({ state }) => state?.waiting)
    .find((waiting) => waiting?.reason === "CreateContainerConfigError")?.message;
}

export const hasCondition = ({ cluster }: Observation, type: string): boolean =>
  cluster.status?.conditions?.some((condition) => condition.type === type && condition.status === "True") ===
  true;

export const isUnfinished = ({ status }: MySQLOperation): boolean =>
  !["Succeeded", "Failed", "Cancelled"].includes(status?.phase ?? "");

/** Whether every instance serves, and the status agrees. */
export const isHealthy = (observation: Observation): boolean =>
  observation.primary !== undefined &&
  observation.instances.every((instance) => instance.isHealthy) &&
  observation.cluster.status?.observedGeneration === observation.cluster.metadata.generation &&
  hasCondition(observation, "Available") &&
  !hasCondition(observation, "Stalled");

/** Whether the cluster is healthy and has no work left. */
export function isConverged(observation: Observation): boolean {
  const { spec, status } = observation.cluster;
  return (
    isHealthy(observation) &&
    spec.paused !== true &&
    status?.phase === "Ready" &&
    status.rollout?.updated === status.rollout?.total &&
    !hasCondition(observation, "Reconciling") &&
    !observation.operations.some(isUnfinished)
  );
}

export function describeStatus({ cluster: { status }, instances }: Observation): string {
  const conditions = (status?.conditions ?? [])
    .filter(
      ({ type, reason }) => ["Available", "Reconciling", "Stalled"].includes(type) && reason !== "AsExpected",
    )
    .map(({ type, reason, message }) => `${type} (${reason}): ${message}`);
  const unhealthy = instances
    .filter((instance) => !instance.isHealthy)
    .map(({ name, podBlocker }) => `${name}: ${podBlocker ?? "unhealthy"}`);
  return [`phase ${status?.phase}`, ...conditions, ...unhealthy].join("\n# ");
}
