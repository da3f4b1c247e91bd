/** Injects one fault into a cluster under write load, and measures until the cluster is healthy again. */
import { resourceNames } from "../../../api/kinds/names";
import {
  deletePod,
  drainNode,
  killPodProcess,
  disconnectNode,
  reconnectNode,
  uncordonNode,
} from "../../../sandbox/faults";
import {
  waitForHealthyCluster,
  readClusterEvents,
  readMemberStatuses,
  readClusterSnapshot,
  type ClusterRef,
} from "../cluster/read";
import type { FaultName, InjectedFault } from "./names";
import { findLongestWriteGap, measureWriteGapPerWriter, type WriteGap } from "../clients/outage";
import { getClientHost } from "../clients/host";
import {
  determineRejoinOutcome,
  findWritablePrimary,
  type MemberRejoinOutcome,
  type InstancePodSnapshot,
  type ClusterStateSnapshot,
} from "../cluster/snapshot";
import { sleep, waitFor } from "../waits";
import type { WriteLoadGenerator } from "../clients/writers";

export type PrimaryFaultInjector = (primary: InstancePodSnapshot, ref: ClusterRef) => Promise<InjectedFault>;

/** Long enough for Kubernetes to notice that the node is down. */
const NODE_DOWNTIME_MS = 5_000;

const fullName = (pod: InstancePodSnapshot, ref: ClusterRef): string => `${ref.namespace}/${pod.name}`;

/** Drains the node that the pod runs on. If `selector` is given, only matching pods are evicted. */
export async function injectNodeDrain(
  { node = "" }: InstancePodSnapshot,
  selector?: string,
): Promise<InjectedFault> {
  const at = Date.now();
  await drainNode(node, selector).catch(async (cause: unknown) => {
    await uncordonNode(node);
    throw cause;
  });
  return { at, undo: () => uncordonNode(node) };
}

/** The faults that `make bench-failover-quick` injects. */
export const PRIMARY_FAULT_INJECTORS = {
  "mysqld-sigkill": async (pod, ref) => ({ at: (await killPodProcess(fullName(pod, ref), "mysqld")).at }),
  "pod-deleted": async (pod, ref) => {
    const at = getClientHost().now();
    await deletePod(fullName(pod, ref));
    return { at };
  },
  "node-lost": async (pod) => {
    const node = pod.node ?? "";
    const at = Date.now();
    await disconnectNode(node);
    const undo = async (): Promise<void> => {
      await sleep(NODE_DOWNTIME_MS);
      await reconnectNode(node);
    };
    return { at, undo };
  },
  "node-drained": (pod) => injectNodeDrain(pod),
} as const satisfies Partial<Record<FaultName, PrimaryFaultInjector>>;

export interface PrimaryAndTerm {
  readonly primary: string;
  readonly term: number;
}

export interface FaultImpact {
  readonly before: PrimaryAndTerm;
  readonly after: PrimaryAndTerm;
  /** The outage that the clients saw. Undefined if nothing was written before the fault or after it. */
  readonly outage?: WriteGap;
  /** Each writer's longest gap in milliseconds. */
  readonly writerGapsMs: readonly number[];
  readonly rejoin: MemberRejoinOutcome;
  /** The time from the fault until the cluster was healthy. */
  readonly healthyAfterMs: number;
  /** The number of unexplained elections after the one that the fault caused. */
  readonly unexplainedElections: number;
}

export interface FaultImpactOptions {
  /** How long to wait for the cluster to become healthy. Defaults to 180 s. */
  readonly recoveryTimeoutMs?: number;
  readonly instances?: number;
}

/** Injects the fault into the primary and waits for the cluster to recover. @throws WaitTimeoutError */
export async function measureFaultImpact(
  ref: ClusterRef,
  writers: WriteLoadGenerator,
  fault: PrimaryFaultInjector,
  { recoveryTimeoutMs = 180_000, instances = 3 }: FaultImpactOptions = {},
): Promise<FaultImpact> {
  const start = await waitForHealthyCluster(ref, { deadlineMs: recoveryTimeoutMs, instances });
  const before = getPrimaryAndTerm(start);
  await writers.waitForCommit(getClientHost().now(), 10_000);
  const pod = start.pods.find(({ instance }) => instance === before.primary);
  if (!pod) throw new Error(`the primary ${before.primary} has no pod`);
  const injected = await fault(pod, ref);
  const first = await waitForFailover(writers, start, injected);
  const recovered = await waitForHealthyCluster(ref, { deadlineMs: recoveryTimeoutMs, instances });
  const window = { from: injected.at, to: getClientHost().now() };
  const events = await readClusterEvents(ref, injected.at - 1000);
  const entries = await writers.readLatestEntries();
  return {
    before,
    after: first,
    outage: findLongestWriteGap(entries, window),
    writerGapsMs: measureWriteGapPerWriter(entries, window),
    rejoin: determineRejoinOutcome(recovered.members.get(before.primary), events, injected.at),
    healthyAfterMs: window.to - injected.at,
    unexplainedElections: getPrimaryAndTerm(recovered).term - first.term,
  };
}

/** Waits until a client has written to a new primary. The fault is reverted even if the wait fails. */
async function waitForFailover(
  writers: WriteLoadGenerator,
  start: ClusterStateSnapshot,
  injected: InjectedFault,
): Promise<PrimaryAndTerm> {
  try {
    const first = await waitForPrimaryInNewTerm(start);
    await writers.waitForCommit(getClientHost().now(), 30_000);
    return first;
  } finally {
    await injected.undo?.();
  }
}

/**
 * Waits for a primary in a later term than that of `start`. Only the agents are queried, because the fault
 * may affect the API server.
 */
export function waitForPrimaryInNewTerm(start: ClusterStateSnapshot): Promise<PrimaryAndTerm> {
  const { primary, term } = getPrimaryAndTerm(start);
  return waitFor("a primary in a new term", { deadlineMs: 30_000, intervalMs: 100 }, async () => {
    const others = start.pods.filter(({ instance }) => instance !== primary);
    const found = findWritablePrimary({ members: await readMemberStatuses(others) });
    if (found && found.term > term) return { value: { primary: found.name, term: found.term } };
    // The former primary may win again: it only lost its mysqld.
    const again = findWritablePrimary({ members: await readMemberStatuses(start.pods) });
    if (again && again.term > term) return { value: { primary: again.name, term: again.term } };
    return `the term is still ${term} (primary: ${found ? found.name : "none"})`;
  });
}

/** Throws if there is no primary. */
export function getPrimaryAndTerm(view: ClusterStateSnapshot): PrimaryAndTerm {
  const primary = findWritablePrimary(view);
  if (!primary) throw new Error("the cluster has no primary");
  return { primary: primary.name, term: primary.term };
}

/** Returns the primary's pod as "namespace/name", the format that the fault injectors take. */
export async function readPrimaryPodKey(ref: ClusterRef): Promise<string> {
  return `${ref.namespace}/${resourceNames.pod(getPrimaryAndTerm(await readClusterSnapshot(ref)).primary)}`;
}
