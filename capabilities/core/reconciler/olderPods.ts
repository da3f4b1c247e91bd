/**
 * While a cluster has a pod from before the previous release, nothing may bring this release's agent into it, and
 * no data swap may begin. Everything that needs no new pod or agent continues. Pure.
 */
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { PREVIOUS_RELEASE } from "../../../api/wire/olderPods";
import {
  joinInstanceNames,
  stalledCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "./statusFacts";
import { isStopRequested } from "../cluster/cluster";
import type { ObservedInstance } from "../cluster/instance";

type Instances = readonly Pick<ObservedInstance, "pod">[] | undefined;

/** Returns a `waitsFor` phrase, or undefined if no pod is too old. */
export const describeOlderPodsWait = (instances: Instances): string | undefined =>
  instances?.some(({ pod }) => pod?.isTooOld)
    ? `the pods from before Porpoise ${PREVIOUS_RELEASE} to be replaced (see the cluster's Stalled condition)`
    : undefined;

export function buildOlderPodsConditions({ cluster, observed }: ClusterStatusContext): ConditionFinding[] {
  const older = observed.instances?.filter(({ pod }) => pod?.isTooOld) ?? [];
  if (older.length === 0 || isStopRequested(cluster)) return [];
  const { name, namespace } = cluster.metadata;
  const kubectl = `kubectl -n ${namespace}`;
  const setStopped = (stopped: boolean): string =>
    `${kubectl} patch mysql ${name} --type=merge -p '${JSON.stringify({ spec: { stopped } })}'`;
  const wait = `${kubectl} wait mysql ${name} --for=jsonpath='{.status.phase}'=Stopped --timeout=10m`;
  const remedy = usesEphemeralStorage(cluster.spec)
    ? `It cannot be stopped, so install Porpoise ${PREVIOUS_RELEASE}, run a restart operation, and upgrade again.`
    : `To replace them, stop and start the cluster, which keeps its data: ${setStopped(true)} && ${wait} && ${setStopped(false)}`;
  const message =
    `A Porpoise release before ${PREVIOUS_RELEASE} created the pods of ${joinInstanceNames(older)}. ` +
    `The cluster keeps running, but its pods and agents are not updated. ${remedy}`;
  return [stalledCondition("PodsTooOld", message)];
}
