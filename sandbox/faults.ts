/**
 * Injects and reverts faults in the sandbox. Each fault is in effect when its function returns. Pods are
 * given as `name` (in the default namespace) or `namespace/name`. testkit/faults/names.ts defines the fault
 * names that tests and reports use.
 */
import { appendFileSync, existsSync, rmSync, statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { nodeNamed, paths } from "./config";
import { findPod, processesOf, type PodOnNode } from "./containers";
import { kubectl, podIp, podRef } from "./kube";
import { daemonPid, type Process } from "./processes";
import { Refusal, run } from "./run";

export const PROCESSES = ["mysqld", "agent", "supervisor"] as const;
export type ProcessKind = (typeof PROCESSES)[number];

/** One of a MySQL pod's processes, or any process name from /proc/PID/comm. */
export type ProcessName = ProcessKind | (string & {});

/** The processes that received a signal, and the time in epoch milliseconds. */
export interface Hit {
  readonly pids: readonly number[];
  readonly at: number;
}

/** The agent and the supervisor are both Node.js processes, so they are identified by their script. */
export function isProcess(process: Pick<Process, "comm" | "cmdline">, name: ProcessName): boolean {
  if (name === "agent" || name === "supervisor") {
    // During a canary update, the agent runs from agent.next.js (agent/supervisor/protocol.ts).
    const script = new RegExp(`(^|/)${name}(\\.next)?\\.js$`);
    return process.cmdline.slice(0, 8).some((word) => script.test(word));
  }
  return process.comm === name;
}

/** Sends a signal to a process inside a pod, from outside. @throws when the pod has no such process. */
export async function killInPod(
  pod: string,
  name: ProcessName,
  signal: NodeJS.Signals = "SIGKILL",
): Promise<Hit> {
  return signalAll(await findPod(pod), { pod, name, signal });
}

function signalAll(found: PodOnNode, what: { pod: string; name: ProcessName; signal: NodeJS.Signals }): Hit {
  const hit = processesOf(found).filter((candidate) => isProcess(candidate, what.name));
  if (hit.length === 0) throw new Error(`no process ${what.name} in pod ${what.pod}`);
  const at = Date.now();
  for (const { pid } of hit) process.kill(pid, what.signal);
  return { pids: hit.map(({ pid }) => pid), at };
}

/** Freezes a process with SIGSTOP. It keeps its connections open but stops responding. */
export const freezeInPod = (pod: string, name: ProcessName): Promise<Hit> => killInPod(pod, name, "SIGSTOP");

export const thawInPod = (pod: string, name: ProcessName): Promise<Hit> => killInPod(pod, name, "SIGCONT");

export async function podProcesses(pod: string): Promise<Process[]> {
  return processesOf(await findPod(pod));
}

/**
 * Deletes a pod through the API, as an eviction would, without waiting for it to terminate. A `graceSeconds`
 * of 0 forces immediate deletion.
 */
export async function deletePod(pod: string, options: { graceSeconds?: number } = {}): Promise<void> {
  const { namespace, name } = podRef(pod);
  const grace = options.graceSeconds;
  const force = grace === 0 ? ["--force"] : [];
  const args = grace === undefined ? [] : [`--grace-period=${grace}`, ...force];
  await kubectl(["-n", namespace, "delete", "pod", name, "--wait=false", ...args]);
}

/** Disconnects a node without closing any connection. Its pods keep running and can reach each other. */
export async function nodeDown(node: string): Promise<void> {
  // Use the host's end. Taking down the node's end would remove its routes and fail connections immediately.
  await run("ip", ["link", "set", nodeNamed(node).link, "down"]);
}

export async function nodeUp(node: string): Promise<void> {
  await run("ip", ["link", "set", nodeNamed(node).link, "up"]);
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

export interface Cut {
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
export async function cutPod(pod: string, cut: Cut): Promise<void> {
  const { pausePid } = await findPod(pod);
  const peer = cut.peer === undefined ? undefined : await address(cut.peer);
  for (const rule of cutRules(cut.direction, peer)) await inPod(pausePid, ["iptables", "-w", "-I", ...rule]);
}

/**
 * Builds the arguments that follow `iptables -I`. Loopback traffic is exempt, because the agent uses it to
 * reach mysqld.
 */
export function cutRules(direction: Cut["direction"], peer?: string): string[][] {
  const incoming = ["INPUT", "!", "-i", "lo", ...(peer === undefined ? [] : ["-s", peer]), "-j", "DROP"];
  const outgoing = ["OUTPUT", "!", "-o", "lo", ...(peer === undefined ? [] : ["-d", peer]), "-j", "DROP"];
  if (direction === "in") return [incoming];
  if (direction === "out") return [outgoing];
  return [incoming, outgoing];
}

export async function healPod(pod: string): Promise<void> {
  const { pausePid } = await findPod(pod);
  await inPod(pausePid, ["iptables", "-w", "-F"]);
}

const isAddress = (text: string): boolean => /^\d+\.\d+\.\d+\.\d+(\/\d+)?$/.test(text);

const address = (peer: string): Promise<string> => (isAddress(peer) ? Promise.resolve(peer) : podIp(peer));

// The pause process's network namespace survives container restarts.
const inPod = (pausePid: number, command: readonly string[]): Promise<string> =>
  run("nsenter", [`--net=/proc/${pausePid}/ns/net`, "--", ...command]);

const FILLER = ".porpoise-fill";

/**
 * Fills the file system at a path in a pod, leaving `leaveBytes` free. The volume must have its own file
 * system: the `limited` StorageClass or an in-memory emptyDir.
 * @throws UserFacingError if the path is on the host's disk.
 */
export async function fillVolume(pod: string, path: string, leaveBytes = 0): Promise<number> {
  const dir = await insidePod(pod, path);
  if (statSync(dir).dev === statSync(paths().state).dev) {
    throw new Refusal(
      `Cannot fill ${path} in pod ${pod}, because it is on this machine's own disk: use the storage class limited.`,
    );
  }
  const file = join(dir, FILLER);
  const { bavail, bsize } = statfsSync(dir);
  const bytes = Math.max(0, Number(bavail) * Number(bsize) - leaveBytes);
  // Leave a margin for concurrent writers and for file system metadata.
  const sure = leaveBytes > 0 ? bytes : bytes - LAST_BYTES;
  // Allocating instead of writing uses no space in the underlying sparse file.
  if (sure > 0) await run("fallocate", ["-l", String(sure), file]);
  if (leaveBytes === 0) fillUp(file);
  return bytes;
}

const LAST_BYTES = 4 * 2 ** 20;

function fillUp(file: string): void {
  const block = Buffer.alloc(4_096);
  try {
    for (let written = 0; written < 4 * LAST_BYTES; written += block.length) appendFileSync(file, block);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOSPC") return;
    throw error;
  }
  throw new Error(`failed to fill the volume with ${file}: space keeps becoming free`);
}

/** Frees the space that `fillVolume` took. */
export async function emptyVolume(pod: string, path: string): Promise<void> {
  rmSync(join(await insidePod(pod, path), FILLER), { force: true });
}

/**
 * Returns the host path of a directory in a pod. The path goes through one of the pod's processes, and is
 * valid only while that process runs.
 */
export async function insidePod(pod: string, path: string): Promise<string> {
  for (const { pid } of processesOf(await findPod(pod))) {
    const dir = `/proc/${pid}/root${path}`;
    if (existsSync(dir)) return dir;
  }
  throw new Error(`no directory ${path} in pod ${pod}`);
}

function signalApi(signal: NodeJS.Signals): void {
  const pid = daemonPid("kube-apiserver");
  if (pid === undefined) throw new Error("the sandbox's API server is not running");
  process.kill(pid, signal);
}

/** Freezes the API server. It keeps its connections open but stops responding. */
export const freezeApi = (): void => signalApi("SIGSTOP");

export const thawApi = (): void => signalApi("SIGCONT");
