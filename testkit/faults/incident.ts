/** Injects one fault into a cluster under write load, and measures until the cluster is healthy again. */
import { names } from "../../api/kinds/names";
import { deletePod, drainNode, killInPod, nodeDown, nodeUp, uncordonNode } from "../../sandbox/faults";
import { awaitHealthy, readEvents, readMembers, readView, type ClusterRef } from "../cluster/read";
import type { FaultName, InjectedFault } from "./names";
import { longestSilence, silencePerWriter, type Silence } from "../clients/outage";
import { clientHost } from "../clients/host";
import { comeback, primaryOf, type Comeback, type PodView, type View } from "../cluster/view";
import { sleep, waitFor } from "../waits";
import type { Writers } from "../clients/writers";

export type Fault = (primary: PodView, ref: ClusterRef) => Promise<InjectedFault>;

/** Long enough for Kubernetes to notice that the node is down. */
const NODE_AWAY_MS = 5_000;

const fullName = (pod: PodView, ref: ClusterRef): string => `${ref.namespace}/${pod.name}`;

/** Drains the node that the pod runs on. If `selector` is given, only matching pods are evicted. */
export async function drain({ node = "" }: PodView, selector?: string): Promise<InjectedFault> {
  const at = Date.now();
  await drainNode(node, selector).catch(async (cause: unknown) => {
    await uncordonNode(node);
    throw cause;
  });
  return { at, undo: () => uncordonNode(node) };
}

/** The faults that `make bench-failover-quick` injects. */
export const FAULTS = {
  "mysqld-sigkill": async (pod, ref) => ({ at: (await killInPod(fullName(pod, ref), "mysqld")).at }),
  "pod-deleted": async (pod, ref) => {
    const at = clientHost().now();
    await deletePod(fullName(pod, ref));
    return { at };
  },
  "node-lost": async (pod) => {
    const node = pod.node ?? "";
    const at = Date.now();
    await nodeDown(node);
    const undo = async (): Promise<void> => {
      await sleep(NODE_AWAY_MS);
      await nodeUp(node);
    };
    return { at, undo };
  },
  "node-drained": (pod) => drain(pod),
} as const satisfies Partial<Record<FaultName, Fault>>;

export interface Leadership {
  readonly primary: string;
  readonly term: number;
}

export interface Incident {
  readonly before: Leadership;
  readonly after: Leadership;
  /** The outage that the clients saw. Undefined if nothing was written before the fault or after it. */
  readonly outage?: Silence;
  /** Each writer's longest gap in milliseconds. */
  readonly perWriter: readonly number[];
  readonly comeback: Comeback;
  /** The time from the fault until the cluster was healthy. */
  readonly wholeAfterMs: number;
  /** The number of unexplained elections after the one that the fault caused. */
  readonly furtherElections: number;
}

export interface IncidentOptions {
  /** How long to wait for the cluster to become healthy. Defaults to 180 s. */
  readonly wholeMs?: number;
  readonly instances?: number;
}

/** Injects the fault into the primary and waits for the cluster to recover. @throws WaitTimeoutError */
export async function incident(
  ref: ClusterRef,
  writers: Writers,
  fault: Fault,
  { wholeMs = 180_000, instances = 3 }: IncidentOptions = {},
): Promise<Incident> {
  const start = await awaitHealthy(ref, { deadlineMs: wholeMs, instances });
  const before = leadershipOf(start);
  await writers.awaitOk(clientHost().now(), 10_000);
  const pod = start.pods.find(({ instance }) => instance === before.primary);
  if (!pod) throw new Error(`the primary ${before.primary} has no pod`);
  const injected = await fault(pod, ref);
  const first = await followSuccession(writers, start, injected);
  const whole = await awaitHealthy(ref, { deadlineMs: wholeMs, instances });
  const window = { from: injected.at, to: clientHost().now() };
  const events = await readEvents(ref, injected.at - 1000);
  const entries = await writers.latest();
  return {
    before,
    after: first,
    outage: longestSilence(entries, window),
    perWriter: silencePerWriter(entries, window),
    comeback: comeback(whole.members.get(before.primary), events, injected.at),
    wholeAfterMs: window.to - injected.at,
    furtherElections: leadershipOf(whole).term - first.term,
  };
}

/** Waits until a client has written to a new primary. The fault is reverted even if the wait fails. */
async function followSuccession(writers: Writers, start: View, injected: InjectedFault): Promise<Leadership> {
  try {
    const first = await awaitNewTerm(start);
    await writers.awaitOk(clientHost().now(), 30_000);
    return first;
  } finally {
    await injected.undo?.();
  }
}

/**
 * Waits for a primary in a later term than that of `start`. Only the agents are queried, because the fault
 * may affect the API server.
 */
export function awaitNewTerm(start: View): Promise<Leadership> {
  const { primary, term } = leadershipOf(start);
  return waitFor("a primary in a new term", { deadlineMs: 30_000, everyMs: 100 }, async () => {
    const others = start.pods.filter(({ instance }) => instance !== primary);
    const found = primaryOf({ members: await readMembers(others) });
    if (found && found.term > term) return { value: { primary: found.name, term: found.term } };
    // The former primary may win again: it only lost its mysqld.
    const again = primaryOf({ members: await readMembers(start.pods) });
    if (again && again.term > term) return { value: { primary: again.name, term: again.term } };
    return `the term is still ${term} (primary: ${found ? found.name : "none"})`;
  });
}

/** Throws if there is no primary. */
export function leadershipOf(view: View): Leadership {
  const primary = primaryOf(view);
  if (!primary) throw new Error("the cluster has no primary");
  return { primary: primary.name, term: primary.term };
}

/** Reads the term from the agents. */
export async function currentTerm(ref: ClusterRef): Promise<number> {
  return leadershipOf(await readView(ref)).term;
}

/** Returns the primary's pod as "namespace/name", the format that the fault injectors take. */
export async function primaryPod(ref: ClusterRef): Promise<string> {
  return `${ref.namespace}/${names.pod(leadershipOf(await readView(ref)).primary)}`;
}
