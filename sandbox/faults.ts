/**
 * Injects and reverts faults in the sandbox. Each fault is in effect when its function returns. Pods are
 * given as `name` (in the default namespace) or `namespace/name`. test/kit/faults/names.ts defines the fault
 * names that tests and reports use.
 */
import {
  appendFileSync,
  existsSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { formatDeviceNumber } from "../agent/member/health/diskIo";
import { getSandboxNode, getSandboxPaths, SANDBOX_NODES } from "./config";
import { findRunningPod, listContainerProcesses } from "./containers";
import { kubectl, getPodIp, parsePodReference } from "./kube";
import { findDaemonPid, type HostProcess } from "./processes";
import { UserFacingError, runHostCommand } from "../scripts/lib/run";

export const MYSQL_POD_PROCESSES = ["mysqld", "agent", "supervisor"] as const;
export type MysqlPodProcess = (typeof MYSQL_POD_PROCESSES)[number];

/** One of a MySQL pod's processes, or any process name from /proc/PID/comm. */
export type ProcessName = MysqlPodProcess | (string & {});

/** The processes that received a signal, and the time in epoch milliseconds. */
export interface SignalledProcesses {
  readonly pids: readonly number[];
  readonly at: number;
}

/** The agent and the supervisor are both Node.js processes, so they are identified by their script. */
export function matchesProcessName(
  process: Pick<HostProcess, "comm" | "cmdline">,
  name: ProcessName,
): boolean {
  if (name === "agent" || name === "supervisor") {
    // During a canary update, the agent runs from agent.next.js (agent/supervisor/protocol.ts).
    const script = new RegExp(`(^|/)${name}(\\.next)?\\.js$`);
    return process.cmdline.slice(0, 8).some((word) => script.test(word));
  }
  return process.comm === name;
}

/** Sends a signal to a process inside a pod, from outside. @throws when the pod has no such process. */
export async function killPodProcess(
  pod: string,
  name: ProcessName,
  signal: NodeJS.Signals = "SIGKILL",
): Promise<SignalledProcesses> {
  const hit = (await listPodProcesses(pod)).filter((candidate) => matchesProcessName(candidate, name));
  if (hit.length === 0) throw new Error(`no process ${name} in pod ${pod}`);
  const at = Date.now();
  for (const { pid } of hit) process.kill(pid, signal);
  return { pids: hit.map(({ pid }) => pid), at };
}

/** Freezes a process with SIGSTOP. It keeps its connections open but stops responding. */
export const freezePodProcess = (pod: string, name: ProcessName): Promise<SignalledProcesses> =>
  killPodProcess(pod, name, "SIGSTOP");

export const resumePodProcess = (pod: string, name: ProcessName): Promise<SignalledProcesses> =>
  killPodProcess(pod, name, "SIGCONT");

/** A fault whose lookups are done, so that it can last for a precise time. */
export interface PreparedFault {
  readonly inject: () => Promise<void>;
  readonly revert: () => Promise<void>;
}

/** Prepares to freeze all of a pod's containers with the cgroup freezer, which no process can detect or undo. */
export async function preparePodFreeze(pod: string): Promise<PreparedFault> {
  const processes = await listPodProcesses(pod);
  if (processes.length === 0) throw new Error(`no process in pod ${pod}`);
  const freezers = processes.map(({ pid }) => findCgroupFreezer(readFileSync(`/proc/${pid}/cgroup`, "utf8")));
  const write = async (state: "frozen" | "thawed"): Promise<void> => {
    for (const freezer of freezers) writeFileSync(freezer.file, freezer[state]);
  };
  return { inject: () => write("frozen"), revert: () => write("thawed") };
}

/** Returns the freezer's control file and its two values, from the contents of /proc/PID/cgroup. */
export function findCgroupFreezer(cgroups: string): { file: string; frozen: string; thawed: string } {
  const { path, isV1 } = findSandboxCgroup(cgroups, "freezer");
  return !isV1
    ? { file: `/sys/fs/cgroup${path}/cgroup.freeze`, frozen: "1", thawed: "0" }
    : { file: `/sys/fs/cgroup/freezer${path}/freezer.state`, frozen: "FROZEN", thawed: "THAWED" };
}

function findSandboxCgroup(cgroups: string, controller: string): { path: string; isV1: boolean } {
  const v1 = new RegExp(`^\\d+:${controller}:(.*)$`, "m").exec(cgroups)?.[1];
  const path = v1 ?? /^0::(.*)$/m.exec(cgroups)?.[1];
  if (!path?.startsWith("/pp-node")) throw new Error(`the cgroup ${path} does not belong to the sandbox`);
  return { path, isV1: v1 !== undefined };
}

export async function listPodProcesses(pod: string): Promise<HostProcess[]> {
  return listContainerProcesses(await findRunningPod(pod));
}

/**
 * Deletes a pod through the API, as an eviction would, without waiting for it to terminate. A `graceSeconds`
 * of 0 forces immediate deletion.
 */
export async function deletePod(pod: string, options: { graceSeconds?: number } = {}): Promise<void> {
  const { namespace, name } = parsePodReference(pod);
  const grace = options.graceSeconds;
  const force = grace === 0 ? ["--force"] : [];
  const args = grace === undefined ? [] : [`--grace-period=${grace}`, ...force];
  await kubectl(["-n", namespace, "delete", "pod", name, "--wait=false", ...args]);
}

/** Requests a pod's eviction once. @throws if a disruption budget forbids it. */
export async function evictPod(pod: string): Promise<void> {
  const { namespace, name } = parsePodReference(pod);
  const input = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } });
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/eviction`;
  await kubectl(["create", "--raw", path, "-f", "-"], { input });
}

/** Disconnects a node without closing any connection. Its pods keep running and can reach each other. */
export async function disconnectNode(node: string): Promise<void> {
  // Use the host's end. Taking down the node's end would remove its routes and fail connections immediately.
  await runHostCommand("ip", ["link", "set", getSandboxNode(node).link, "down"]);
}

export async function reconnectNode(node: string): Promise<void> {
  await runHostCommand("ip", ["link", "set", getSandboxNode(node).link, "up"]);
}

/**
 * Evicts a node's pods, or only those that match a label selector. Waits for evictions that disruption
 * budgets delay.
 */
export async function drainNode(node: string, selector = ""): Promise<void> {
  const args = ["--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=120s"];
  await kubectl(["drain", node, `--pod-selector=${selector}`, ...args], { timeoutMs: 130_000 });
}

export async function uncordonNode(node: string): Promise<void> {
  await kubectl(["uncordon", node]);
}

const TAINT_KEY = "dedicated";
/** The toleration that a pod needs after `taintAllNodes`. */
export const NODE_TAINT_TOLERATION = { key: TAINT_KEY, value: "mysql", effect: "NoSchedule" } as const;

/** Running pods stay, but new pods need `NODE_TAINT_TOLERATION`. */
export async function taintAllNodes(): Promise<void> {
  const { key, value, effect } = NODE_TAINT_TOLERATION;
  await kubectl(["taint", "nodes", "--all", "--overwrite", `${key}=${value}:${effect}`]);
}

export async function untaintAllNodes(): Promise<void> {
  // kubectl fails on a node that lacks the taint.
  for (const { name } of SANDBOX_NODES) {
    const keys = await kubectl(["get", "node", name, "-o", "jsonpath={.spec.taints[*].key}"]);
    if (keys.split(" ").includes(TAINT_KEY)) await kubectl(["taint", "node", name, `${TAINT_KEY}-`]);
  }
}

export interface PodPartition {
  /** "in": nothing reaches the pod; "out": nothing leaves it. */
  readonly direction: "both" | "in" | "out";
  /**
   * Limits the partition to this pod or address. By default it drops all traffic, including kubelet probes.
   */
  readonly peer?: string;
}

/**
 * Drops a pod's traffic, including that of open connections. Partitions accumulate until `healPodPartitions`.
 */
export async function partitionPod(pod: string, partition: PodPartition): Promise<void> {
  const { pausePid } = await findRunningPod(pod);
  const peer = partition.peer === undefined ? undefined : await resolvePeerAddress(partition.peer);
  for (const rule of buildPartitionRules(partition.direction, peer))
    await runInPodNetwork(pausePid, ["iptables", "-w", "-I", ...rule]);
}

/**
 * Builds the arguments that follow `iptables -I`. Loopback traffic is exempt, because the agent uses it to
 * reach mysqld.
 */
export function buildPartitionRules(direction: PodPartition["direction"], peer?: string): string[][] {
  const incoming = ["INPUT", "!", "-i", "lo", ...(peer === undefined ? [] : ["-s", peer]), "-j", "DROP"];
  const outgoing = ["OUTPUT", "!", "-o", "lo", ...(peer === undefined ? [] : ["-d", peer]), "-j", "DROP"];
  if (direction === "in") return [incoming];
  if (direction === "out") return [outgoing];
  return [incoming, outgoing];
}

/**
 * Prepares to drop the packets that reach a pod from the given addresses, on every port or on one TCP port.
 * Reverting it heals all of the pod's partitions.
 */
export async function prepareIncomingDrop(
  pod: string,
  sources: readonly string[],
  port?: number,
): Promise<PreparedFault> {
  const { pausePid } = await findRunningPod(pod);
  const match = port === undefined ? [] : ["-p", "tcp", "--dport", String(port)];
  const rule = ["INPUT", "-s", sources.join(), ...match, "-j", "DROP"];
  return {
    inject: async () => void (await runInPodNetwork(pausePid, ["iptables", "-w", "-I", ...rule])),
    revert: async () => void (await runInPodNetwork(pausePid, ["iptables", "-w", "-F"])),
  };
}

export async function healPodPartitions(pod: string): Promise<void> {
  const { pausePid } = await findRunningPod(pod);
  await runInPodNetwork(pausePid, ["iptables", "-w", "-F"]);
}

const isAddress = (text: string): boolean => /^\d+\.\d+\.\d+\.\d+(\/\d+)?$/.test(text);

const resolvePeerAddress = (peer: string): Promise<string> =>
  isAddress(peer) ? Promise.resolve(peer) : getPodIp(peer);

// The pause process's network namespace survives container restarts.
export const runInPodNetwork = (pausePid: number, command: readonly string[]): Promise<string> =>
  runHostCommand("nsenter", [`--net=/proc/${pausePid}/ns/net`, "--", ...command]);

const FILLER = ".porpoise-fill";

/**
 * Fills the file system at a path in a pod, leaving `leaveBytes` free. The volume must have its own file
 * system: the `limited` StorageClass or an in-memory emptyDir.
 * @throws UserFacingError if the path is on the host's disk.
 */
export async function fillVolume(pod: string, path: string, leaveBytes = 0): Promise<number> {
  const dir = await resolvePodPathOnHost(pod, path);
  if (statSync(dir).dev === statSync(getSandboxPaths().state).dev) {
    throw new UserFacingError(
      `Cannot fill ${path} in pod ${pod}, because it is on this machine's own disk: use the storage class limited.`,
    );
  }
  const file = join(dir, FILLER);
  const { bavail, bsize } = statfsSync(dir);
  const bytes = Math.max(0, Number(bavail) * Number(bsize) - leaveBytes);
  // Leave a margin for concurrent writers and for file system metadata.
  const allocateBytes = leaveBytes > 0 ? bytes : bytes - FILL_MARGIN_BYTES;
  // Allocating instead of writing uses no space in the underlying sparse file.
  if (allocateBytes > 0) await runHostCommand("fallocate", ["-l", String(allocateBytes), file]);
  if (leaveBytes === 0) appendUntilFull(file);
  return bytes;
}

const FILL_MARGIN_BYTES = 4 * 2 ** 20;

function appendUntilFull(file: string): void {
  const block = Buffer.alloc(4_096);
  try {
    for (let written = 0; written < 4 * FILL_MARGIN_BYTES; written += block.length)
      appendFileSync(file, block);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOSPC") return;
    throw error;
  }
  throw new Error(`failed to fill the volume with ${file}: space keeps becoming free`);
}

/** Frees the space that `fillVolume` took. */
export async function removeVolumeFiller(pod: string, path: string): Promise<void> {
  rmSync(join(await resolvePodPathOnHost(pod, path), FILLER), { force: true });
}

/**
 * Returns the host path of a directory in a pod. The path goes through one of the pod's processes, and is
 * valid only while that process runs.
 */
export async function resolvePodPathOnHost(pod: string, path: string): Promise<string> {
  for (const { pid } of await listPodProcesses(pod)) {
    const dir = `/proc/${pid}/root${path}`;
    if (existsSync(dir)) return dir;
  }
  throw new Error(`no directory ${path} in pod ${pod}`);
}

/**
 * Limits the writes per second from a pod's processes to the device that holds `path`. The volume must be on
 * a loop device. The limit ends with `revert`, or when the container restarts.
 */
export async function prepareDiskThrottle(pod: string, path: string, iops: number): Promise<PreparedFault> {
  const { dev } = statSync(await resolvePodPathOnHost(pod, path), { bigint: true });
  if (dev === statSync(getSandboxPaths().state, { bigint: true }).dev)
    throw new UserFacingError(
      `Cannot throttle ${path} in pod ${pod}, because it is on this machine's own disk: use the storage class limited.`,
    );
  const cgroups = (await listPodProcesses(pod)).map(({ pid }) => readFileSync(`/proc/${pid}/cgroup`, "utf8"));
  const write = async (limit: number | undefined): Promise<void> => {
    for (const one of cgroups) {
      const { file, line } = buildWriteLimit(one, formatDeviceNumber(dev), limit);
      if (limit !== undefined || existsSync(file)) writeFileSync(file, line);
    }
  };
  return { inject: () => write(iops), revert: () => write(undefined) };
}

/** Returns the control file and the line that sets or removes the limit, from the contents of /proc/PID/cgroup. */
export function buildWriteLimit(
  cgroups: string,
  device: string,
  iops: number | undefined,
): { file: string; line: string } {
  const { path, isV1 } = findSandboxCgroup(cgroups, "blkio");
  return isV1
    ? { file: `/sys/fs/cgroup/blkio${path}/blkio.throttle.write_iops_device`, line: `${device} ${iops ?? 0}` }
    : { file: `/sys/fs/cgroup${path}/io.max`, line: `${device} wiops=${iops ?? "max"}` };
}

function signalApi(signal: NodeJS.Signals): void {
  const pid = findDaemonPid("kube-apiserver");
  if (pid === undefined) throw new Error("the sandbox's API server is not running");
  process.kill(pid, signal);
}

/** Freezes the API server. It keeps its connections open but stops responding. */
export const freezeApiServer = (): void => signalApi("SIGSTOP");

export const resumeApiServer = (): void => signalApi("SIGCONT");
