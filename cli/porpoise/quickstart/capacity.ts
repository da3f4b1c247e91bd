/** Checks that the nodes have enough free capacity for the quickstart's pods. */
import type { V1Container, V1PodSpec } from "@kubernetes/client-node";
import { parseQuantityNanos, parseQuantity } from "../../../api/kinds/quantity";
import { OPERATOR_POD_RESOURCES } from "../../install/deployments";

/** Less than the default, so that three instances fit beside a control plane on 2 CPUs and 4 GiB. */
export const QUICKSTART_INSTANCE_REQUESTS = { cpu: "100m", memory: "768Mi" } as const;
export const QUICKSTART_CLIENT_REQUESTS = { cpu: "50m", memory: "64Mi" } as const;

export interface CpuAndMemory {
  readonly milliCpu: number;
  readonly memoryMiB: number;
}

type Quantities = Readonly<Record<string, string>>;

export const parseCpuAndMemory = ({ cpu = "0", memory = "0" }: Quantities = {}): CpuAndMemory => ({
  milliCpu: Number((parseQuantityNanos(cpu) ?? 0n) / 1_000_000n),
  memoryMiB: parseQuantity(memory) / 2 ** 20,
});

const combine =
  (operation: (a: number, b: number) => number) =>
  (a: CpuAndMemory, b: CpuAndMemory): CpuAndMemory => ({
    milliCpu: operation(a.milliCpu, b.milliCpu),
    memoryMiB: operation(a.memoryMiB, b.memoryMiB),
  });

export const subtractCapacity = combine((a, b) => Math.max(0, a - b));
const sumCapacity = (all: readonly CpuAndMemory[]): CpuAndMemory =>
  all.reduce(
    combine((a, b) => a + b),
    parseCpuAndMemory(),
  );

/** What the scheduler reserves: the sum of containers and sidecars, or the largest init container. */
export function computePodRequests({ containers, initContainers = [] }: V1PodSpec): CpuAndMemory {
  const getRequests = ({ resources }: V1Container): CpuAndMemory => parseCpuAndMemory(resources?.requests);
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === "Always");
  const running = sumCapacity([...containers, ...sidecars].map(getRequests));
  return initContainers.map(getRequests).reduce(combine(Math.max), running);
}

/** The pods that the quickstart adds, largest first. */
function listNewPods(isInstalled: boolean): CpuAndMemory[] {
  const { admission, watcher } = OPERATOR_POD_RESOURCES;
  const instances = [
    QUICKSTART_INSTANCE_REQUESTS,
    QUICKSTART_INSTANCE_REQUESTS,
    QUICKSTART_INSTANCE_REQUESTS,
  ];
  const operator = isInstalled ? [] : [admission.requests, admission.requests, watcher.requests];
  return [...instances, ...operator, QUICKSTART_CLIENT_REQUESTS, QUICKSTART_CLIENT_REQUESTS].map((one) =>
    parseCpuAndMemory(one),
  );
}

function canPlace(pods: readonly CpuAndMemory[], nodes: readonly CpuAndMemory[]): boolean {
  const free = [...nodes];
  return pods.every((pod) => {
    const index = free.findIndex((node) => node.milliCpu >= pod.milliCpu && node.memoryMiB >= pod.memoryMiB);
    const node = free[index];
    if (node) free[index] = subtractCapacity(node, pod);
    return node !== undefined;
  });
}

const formatCapacity = ({ milliCpu, memoryMiB }: CpuAndMemory): string =>
  `${milliCpu}m CPU and ${Math.floor(memoryMiB)}Mi of memory`;

/** @param free the unrequested capacity of each schedulable node, by name. */
export function findCapacityProblem(
  free: ReadonlyMap<string, CpuAndMemory>,
  isInstalled: boolean,
): string | undefined {
  const pods = listNewPods(isInstalled);
  if (canPlace(pods, [...free.values()])) return undefined;
  return [
    `The nodes have too little free capacity for the quickstart. It requests ${formatCapacity(sumCapacity(pods))} in total, ` +
      `including ${formatCapacity(parseCpuAndMemory(QUICKSTART_INSTANCE_REQUESTS))} for each of three MySQL instances.`,
    ...[...free].map(([name, capacity]) => `  Node ${name} has ${formatCapacity(capacity)} free.`),
    "Add or enlarge a node, or remove other workloads. If an autoscaler adds nodes, use --skip-capacity-check.",
  ].join("\n");
}
