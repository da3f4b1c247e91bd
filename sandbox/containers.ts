/**
 * Finds pods through containerd and the kernel, so that fault injection works while the API server is
 * stopped.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { getContainerdSocketPath, SANDBOX_NODES, type SandboxNode } from "./config";
import { parsePodReference } from "./kube";
import { readHostProcess, type HostProcess } from "./processes";
import { runHostCommand } from "../scripts/lib/run";

export interface RunningPod {
  readonly node: SandboxNode;
  readonly pausePid: number;
  readonly containerIds: readonly string[];
}

const ctr = (node: SandboxNode, args: readonly string[]): Promise<string> =>
  runHostCommand("ctr", ["-a", getContainerdSocketPath(node.name), "-n", "k8s.io", ...args], {
    timeoutMs: 20_000,
  });

/** Searches all nodes for a pod's running containers. @throws if the pod is not running. */
export async function findRunningPod(pod: string): Promise<RunningPod> {
  for (const node of SANDBOX_NODES) {
    const found = await findPodOnNode(node, pod);
    if (found) return found;
  }
  throw new Error(`pod ${pod} is not running on any node`);
}

async function findPodOnNode(node: SandboxNode, pod: string): Promise<RunningPod | undefined> {
  if (!existsSync(getContainerdSocketPath(node.name))) return undefined;
  const { namespace, name } = parsePodReference(pod);
  const labels = `labels."io.kubernetes.pod.name"==${name},labels."io.kubernetes.pod.namespace"==${namespace}`;
  const ids = (kind: string): Promise<string[]> =>
    ctr(node, ["containers", "list", "-q", `${labels},labels."io.cri-containerd.kind"==${kind}`]).then(
      splitLines,
    );
  const [sandboxes, containers, tasks] = await Promise.all([
    ids("sandbox"),
    ids("container"),
    listRunningTasks(node),
  ]);
  // Pod sandboxes of earlier pods with this name remain until garbage collection. Only one has a task.
  const pausePid = sandboxes.map((id) => tasks.get(id)).find((pid) => pid !== undefined);
  if (pausePid === undefined) return undefined;
  return { node, pausePid, containerIds: containers.filter((id) => tasks.has(id)) };
}

const splitLines = (text: string): string[] => text.split("\n").filter((line) => line !== "");

async function listRunningTasks(node: SandboxNode): Promise<Map<string, number>> {
  return parseContainerdTasks(await ctr(node, ["tasks", "list"]));
}

/** Maps the IDs of running containers to their PIDs, from the output of `ctr tasks list`. */
export function parseContainerdTasks(table: string): Map<string, number> {
  const rows = splitLines(table).map((line) => line.trim().split(/\s+/));
  const running = rows.filter(([, , state]) => state === "RUNNING");
  return new Map(running.map(([id = "", pid]) => [id, Number(pid)]));
}

/** Lists the processes in a pod's containers, except the pause process. */
export function listContainerProcesses(pod: RunningPod): HostProcess[] {
  return pod.containerIds.flatMap((id) => {
    const dir = findContainerCgroup(pod.node, id);
    return dir === undefined ? [] : listCgroupPids(dir).flatMap((pid) => readHostProcess(pid) ?? []);
  });
}

/** Finds a container's memory cgroup (v1) or unified cgroup (v2). */
function findContainerCgroup(node: SandboxNode, id: string): string | undefined {
  const root = existsSync("/sys/fs/cgroup/cgroup.controllers") ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
  return findDirectory(join(root, node.netns), id, 6);
}

function findDirectory(dir: string, name: string, depth: number): string | undefined {
  if (depth === 0 || !existsSync(dir)) return undefined;
  const children = readdirSync(dir, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  if (children.some((entry) => entry.name === name)) return join(dir, name);
  for (const child of children) {
    const found = findDirectory(join(dir, child.name), name, depth - 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

function listCgroupPids(dir: string): number[] {
  const own = readFileSync(join(dir, "cgroup.procs"), "utf8");
  const children = readdirSync(dir, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return [
    ...splitLines(own).map(Number),
    ...children.flatMap((child) => listCgroupPids(join(dir, child.name))),
  ];
}
