/** Faults of the primary's pod that the end-to-end tests share. */
import { readInstancePods, type ClusterRef } from "../../kit/cluster/read";
import type { PrimaryFaultInjector } from "../../kit/faults/incident";
import type { InjectedFault } from "../../kit/faults/names";
import { preparePodFault } from "../../kit/faults/inject";
import { sleep } from "../../kit/waits";
import {
  partitionPod,
  healPodPartitions,
  killPodProcess,
  type PodPartition,
  type MysqlPodProcess,
} from "../../../sandbox/faults";

/** How long a partition lasts before it heals. This is longer than any election. */
const PARTITION_MS = 2_000;

/** Sends a signal to one process in the primary's pod. */
export const createSignalFault =
  (process: MysqlPodProcess, signal: NodeJS.Signals): PrimaryFaultInjector =>
  async ({ name }, { namespace }) => ({
    at: (await killPodProcess(`${namespace}/${name}`, process, signal)).at,
  });

/** Freezes the processes until the fault is undone. */
export const createFreezeFault =
  (...processes: readonly MysqlPodProcess[]): PrimaryFaultInjector =>
  async ({ name: pod, node = "" }, { namespace }) => {
    const inject = await preparePodFault("pod-frozen", { namespace, pod, node, processes });
    return inject();
  };

/** Partitions a pod from the other members. Its clients stay connected. */
async function cutFromPeers(
  { name, ip }: Parameters<PrimaryFaultInjector>[0],
  ref: ClusterRef,
  direction: PodPartition["direction"],
): Promise<InjectedFault> {
  const pod = `${ref.namespace}/${name}`;
  const peers = (await readInstancePods(ref)).flatMap((other) => (other.ip === ip ? [] : [other.ip]));
  const at = Date.now();
  await Promise.all(peers.map((peer) => partitionPod(pod, { direction, peer })));
  return { at, undo: () => sleep(PARTITION_MS).then(() => healPodPartitions(pod)) };
}

export const createPartitionFault =
  (direction: PodPartition["direction"]): PrimaryFaultInjector =>
  (pod, ref) =>
    cutFromPeers(pod, ref, direction);

/** Partitions the pod five times, for longer than the lease, with breaks shorter than an election. */
export const injectFlappingLink: PrimaryFaultInjector = async (pod, ref) => {
  const name = `${ref.namespace}/${pod.name}`;
  const { at } = await cutFromPeers(pod, ref, "both");
  for (let times = 1; times < 5; times++) {
    await sleep(700);
    await healPodPartitions(name);
    await sleep(200);
    await cutFromPeers(pod, ref, "both");
  }
  return { at, undo: () => healPodPartitions(name) };
};
