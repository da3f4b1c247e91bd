/** Checks that the nodes have enough free capacity for the quickstart's pods. */
import type { V1Container, V1PodSpec } from "@kubernetes/client-node";
import { exactQuantity, parseQuantity } from "../../../api/kinds/quantity";
import { RESOURCES } from "../../../scripts/install/workloads";

/** Less than the default, so that three instances fit beside a control plane on 2 CPUs and 4 GiB. */
export const INSTANCE_REQUESTS = { cpu: "100m", memory: "768Mi" } as const;
export const CLIENT_REQUESTS = { cpu: "50m", memory: "64Mi" } as const;

export interface Capacity {
  readonly milliCpu: number;
  readonly memoryMiB: number;
}

type Quantities = Readonly<Record<string, string>>;

export const parseCapacity = ({ cpu = "0", memory = "0" }: Quantities = {}): Capacity => ({
  milliCpu: Number((exactQuantity(cpu) ?? 0n) / 1_000_000n),
  memoryMiB: parseQuantity(memory) / 2 ** 20,
});

const combine =
  (operation: (a: number, b: number) => number) =>
  (a: Capacity, b: Capacity): Capacity => ({
    milliCpu: operation(a.milliCpu, b.milliCpu),
    memoryMiB: operation(a.memoryMiB, b.memoryMiB),
  });

export const subtractCapacity = combine((a, b) => Math.max(0, a - b));
const sumCapacity = (all: readonly Capacity[]): Capacity =>
  all.reduce(
    combine((a, b) => a + b),
    parseCapacity(),
  );

/** What the scheduler reserves: the sum of containers and sidecars, or the largest init container. */
export function computePodRequests({ containers, initContainers = [] }: V1PodSpec): Capacity {
  const requestsOf = ({ resources }: V1Container): Capacity => parseCapacity(resources?.requests);
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === "Always");
  const running = sumCapacity([...containers, ...sidecars].map(requestsOf));
  return initContainers.map(requestsOf).reduce(combine(Math.max), running);
}

/** The pods that the quickstart adds, largest first. */
function listNewPods(isInstalled: boolean): Capacity[] {
  const { admission, watcher } = RESOURCES;
  const instances = [INSTANCE_REQUESTS, INSTANCE_REQUESTS, INSTANCE_REQUESTS];
  const operator = isInstalled ? [] : [admission.requests, admission.requests, watcher.requests];
  return [...instances, ...operator, CLIENT_REQUESTS, CLIENT_REQUESTS].map((one) => parseCapacity(one));
}

function canPlace(pods: readonly Capacity[], nodes: readonly Capacity[]): boolean {
  const free = [...nodes];
  return pods.every((pod) => {
    const index = free.findIndex((node) => node.milliCpu >= pod.milliCpu && node.memoryMiB >= pod.memoryMiB);
    const node = free[index];
    if (node) free[index] = subtractCapacity(node, pod);
    return node !== undefined;
  });
}

const formatCapacity = ({ milliCpu, memoryMiB }: Capacity): string =>
  `${milliCpu}m CPU and ${Math.floor(memoryMiB)}Mi of memory`;

/** @param free the unrequested capacity of each schedulable node, by name. */
export function findCapacityProblem(
  free: ReadonlyMap<string, Capacity>,
  isInstalled: boolean,
): string | undefined {
  const pods = listNewPods(isInstalled);
  if (canPlace(pods, [...free.values()])) return undefined;
  return [
    `The nodes have too little free capacity for the quickstart. It requests ${formatCapacity(sumCapacity(pods))} in total, ` +
      `including ${formatCapacity(parseCapacity(INSTANCE_REQUESTS))} for each of three MySQL instances.`,
    ...[...free].map(([name, capacity]) => `  Node ${name} has ${formatCapacity(capacity)} free.`),
    "Add or enlarge a node, or remove other workloads. If an autoscaler adds nodes, use --skip-capacity-check.",
  ].join("\n");
}
