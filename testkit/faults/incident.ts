/** Injects one fault into a cluster that clients write to, and measures until the cluster is whole again. */
import { names } from "../../api/kinds/names";
import { deletePod, drainNode, killInPod, nodeDown, nodeUp, uncordonNode } from "../../sandbox/faults";
import { awaitHealthy, readEvents, readMembers, readView, type ClusterRef } from "../cluster/read";
import type { FaultName, InjectedFault } from "./names";
import { longestSilence, silencePerWriter, type Silence } from "../clients/outage";
import { clientHost } from "../clients/host";
import { comeback, primaryOf, type Comeback, type PodView, type View } from "../cluster/view";
import { sleep, waitFor } from "../waits";
import type { Writers } from "../clients/writers";

/** Injects a fault into the primary. */
export type Fault = (primary: PodView, ref: ClusterRef) => Promise<InjectedFault>;

/** Long enough for Kubernetes to notice that the node is away. */
const NODE_AWAY_MS = 5_000;

const fullName = (pod: PodView, ref: ClusterRef): string => `${ref.namespace}/${pod.name}`;

/** Evicts the pods of this one's node, or those of them that the selector names. */
export async function drain({ node = "" }: PodView, selector?: string): Promise<InjectedFault> {
  const at = Date.now();
  await drainNode(node, selector).catch(async (cause: unknown) => {
    await uncordonNode(node);
    throw cause;
  });
  return { at, undo: () => uncordonNode(node) };
}

/** The faults of `make failover`. */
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

/** Who is primary, and since which term. */
export interface Leadership {
  readonly primary: string;
  readonly term: number;
}

/** The effects of a fault. */
export interface Incident {
  readonly before: Leadership;
  readonly after: Leadership;
  /** As the clients saw it; absent when none of them wrote before, or none after. */
  readonly outage?: Silence;
  /** The longest silence of each writer, ms. */
  readonly perWriter: readonly number[];
  readonly comeback: Comeback;
  /** From the fault until the cluster was whole, ms. */
  readonly wholeAfterMs: number;
  /** Elections after the one that the fault caused: nothing explains them. */
  readonly furtherElections: number;
}

export interface IncidentOptions {
  /** For the cluster to be whole again; default 180 s. */
  readonly wholeMs?: number;
  readonly instances?: number;
}

/**
 * Injects the fault into the primary and follows it until the cluster is whole. @throws Overdue, with what
 * did not come.
 */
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
  if (!pod) throw new Error(`no pod of ${before.primary}`);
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

/** Waits until a new primary serves and a client has written to it; ends the fault in any case. */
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
 * The primary of a later term than that of `start`. By the agents alone: the API server may be what is
 * broken.
 */
export function awaitNewTerm(start: View): Promise<Leadership> {
  const { primary, term } = leadershipOf(start);
  return waitFor("a primary of a new term", { deadlineMs: 30_000, everyMs: 100 }, async () => {
    const others = start.pods.filter(({ instance }) => instance !== primary);
    const found = primaryOf({ members: await readMembers(others) });
    if (found && found.term > term) return { value: { primary: found.name, term: found.term } };
    // The former primary may win again: it only lost its mysqld.
    const again = primaryOf({ members: await readMembers(start.pods) });
    if (again && again.term > term) return { value: { primary: again.name, term: again.term } };
    return `still term ${term}, ${found ? found.name : "nobody"} is primary`;
  });
}

/** The primary and its term. @throws when there is none. */
export function leadershipOf(view: View): Leadership {
  const primary = primaryOf(view);
  if (!primary) throw new Error("nobody is primary");
  return { primary: primary.name, term: primary.term };
}

/** The present term, by the agents. */
export async function currentTerm(ref: ClusterRef): Promise<number> {
  return leadershipOf(await readView(ref)).term;
}

/** The pod of the primary as the faults name it: namespace/name. */
export async function primaryPod(ref: ClusterRef): Promise<string> {
  return `${ref.namespace}/${names.pod(leadershipOf(await readView(ref)).primary)}`;
}
