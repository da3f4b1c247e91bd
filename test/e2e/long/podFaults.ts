/** Faults of the primary's pod that the end-to-end tests share. */
import { readPods, type ClusterRef } from "../../../testkit/cluster/read";
import type { Fault } from "../../../testkit/faults/incident";
import type { InjectedFault } from "../../../testkit/faults/names";
import { prepareFault } from "../../../testkit/faults/inject";
import { sleep } from "../../../testkit/waits";
import { cutPod, healPod, killInPod, type Cut, type ProcessKind } from "../../../sandbox/faults";

/** How long a partition lasts before it heals. This is longer than any election. */
const AWAY_MS = 2_000;

/** Sends a signal to one process in the primary's pod. */
export const signalled =
  (process: ProcessKind, signal: NodeJS.Signals): Fault =>
  async ({ name }, { namespace }) => ({ at: (await killInPod(`${namespace}/${name}`, process, signal)).at });

/** Freezes the processes until the fault is undone. */
export const frozen =
  (...processes: readonly ProcessKind[]): Fault =>
  async ({ name: pod, node = "" }, { namespace }) => {
    const inject = await prepareFault("pod-frozen", { namespace, pod, node, processes });
    return inject();
  };

/** Partitions a pod from the other members. Its clients stay connected. */
async function cutFromPeers(
  { name, ip }: Parameters<Fault>[0],
  ref: ClusterRef,
  direction: Cut["direction"],
): Promise<InjectedFault> {
  const pod = `${ref.namespace}/${name}`;
  const peers = (await readPods(ref)).flatMap((other) => (other.ip === ip ? [] : [other.ip]));
  const at = Date.now();
  await Promise.all(peers.map((peer) => cutPod(pod, { direction, peer })));
  return { at, undo: () => sleep(AWAY_MS).then(() => healPod(pod)) };
}

export const cut =
  (direction: Cut["direction"]): Fault =>
  (pod, ref) =>
    cutFromPeers(pod, ref, direction);

/** Partitions the pod five times, for longer than the lease, with breaks shorter than an election. */
export const flapping: Fault = async (pod, ref) => {
  const name = `${ref.namespace}/${pod.name}`;
  const { at } = await cutFromPeers(pod, ref, "both");
  for (let times = 1; times < 5; times++) {
    await sleep(700);
    await healPod(name);
    await sleep(200);
    await cutFromPeers(pod, ref, "both");
  }
  return { at, undo: () => healPod(name) };
};
