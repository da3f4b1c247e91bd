/** Watches how a cluster's proxy pods are replaced, for `make test-upgrade`. */
import { buildProxyPodLabels } from "../../capabilities/core/lookups/proxyPods";
import type { Pod } from "../../lib/kube/objects";
import { kubectl } from "../../sandbox/kube";
import { getSandboxKubeClient, type ClusterRef } from "../kit/cluster/read";
import { sleep, waitFor } from "../kit/waits";

const SAMPLE_MS = 500;
/** The sidecar's log message when it starts draining: the current text, and the text of release 0.3.0. */
const DRAIN_LOG_MESSAGES = ["draining client connections", "lets the clients go"];

const listProxies = ({ namespace, name }: ClusterRef): Promise<readonly Pod[]> =>
  getSandboxKubeClient().list<Pod>({
    apiVersion: "v1",
    kind: "Pod",
    namespace,
    labels: buildProxyPodLabels(name),
  });

const isTerminating = ({ metadata }: Pod): boolean => metadata.deletionTimestamp !== undefined;

const isServing = (pod: Pod): boolean =>
  !isTerminating(pod) &&
  pod.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") === true;

/** Waits until exactly `count` proxy pods exist, all ready and of one revision. */
export const waitForReadyProxyPods = (ref: ClusterRef, count: number, deadlineMs: number): Promise<void> =>
  waitFor(`${count} ready proxy pods`, { deadlineMs, intervalMs: SAMPLE_MS }, async () => {
    const pods = await listProxies(ref);
    const revisions = new Set(pods.map(({ metadata }) => metadata.labels?.["pod-template-hash"]));
    const isSettled = pods.length === count && pods.every(isServing) && revisions.size === 1;
    return isSettled ? { value: undefined } : `${pods.filter(isServing).length} of ${pods.length} are ready`;
  });

export interface ProxyRolloutStats {
  readonly replacedPods: number;
  /** Replaced pods that logged that they were draining their connections. */
  readonly drainedPods: number;
  readonly minServing: number;
  readonly maxTerminating: number;
}

/** Samples the proxy pods while `work` runs. */
export async function observeProxyRollout(
  ref: ClusterRef,
  work: () => Promise<void>,
): Promise<ProxyRolloutStats> {
  const before = await listProxies(ref);
  const drained = new Set<string>();
  let minServing = before.length;
  let maxTerminating = 0;
  const finished = work().then(() => true);
  while ((await Promise.race([finished, sleep(SAMPLE_MS)])) !== true) {
    const pods = await listProxies(ref);
    const terminating = pods.filter(isTerminating).map(({ metadata }) => metadata.name);
    minServing = Math.min(minServing, pods.filter(isServing).length);
    maxTerminating = Math.max(maxTerminating, terminating.length);
    for (const name of terminating.filter((one) => !drained.has(one))) {
      const log = await kubectl(["-n", ref.namespace, "logs", name, "-c", "guide"]).catch(() => "");
      if (DRAIN_LOG_MESSAGES.some((message) => log.includes(message))) drained.add(name);
    }
  }
  const remaining = new Set((await listProxies(ref)).map(({ metadata }) => metadata.name));
  const replacedPods = before.filter(({ metadata }) => !remaining.has(metadata.name)).length;
  return { replacedPods, drainedPods: drained.size, minServing, maxTerminating };
}
