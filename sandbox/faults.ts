/**
 * Faults of the sandbox's cluster, and how they end. Each is in effect when its function returns. A pod is
 * `name` (in the namespace default) or `namespace/name`. testkit/faults/names.ts has the names by which tests
 * and reports call them.
 */
import { appendFileSync, existsSync, rmSync, statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { nodeNamed, paths } from "./config";
import { findPod, processesOf, type PodOnNode } from "./containers";
import { kubectl, podIp, podRef } from "./kube";
import { daemonPid, type Process } from "./processes";
import { Refusal, run } from "./run";

/** The processes of a MySQL pod. */
export const PROCESSES = ["mysqld", "agent", "supervisor"] as const;
export type ProcessKind = (typeof PROCESSES)[number];

/** Those by what they are; any other word is a process name as in /proc/PID/comm. */
export type ProcessName = ProcessKind | (string & {});

/** The processes that got the signal, and when (epoch, ms). */
export interface Hit {
  readonly pids: readonly number[];
  readonly at: number;
}

/**
 * Whether a process is the one meant by a name. Agent and supervisor are Node.js processes: their script
 * tells.
 */
export function isProcess(process: Pick<Process, "comm" | "cmdline">, name: ProcessName): boolean {
  if (name === "agent" || name === "supervisor") {
    // An agent on trial runs from agent.next.js (agent/supervisor/protocol.ts).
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

/** Freezes a process (SIGSTOP): it keeps its connections and does not answer. */
export const freezeInPod = (pod: string, name: ProcessName): Promise<Hit> => killInPod(pod, name, "SIGSTOP");

/** Lets a frozen process continue. */
export const thawInPod = (pod: string, name: ProcessName): Promise<Hit> => killInPod(pod, name, "SIGCONT");

/** The processes of a pod's containers, for assertions. */
export async function podProcesses(pod: string): Promise<Process[]> {
  return processesOf(await findPod(pod));
}

/**
 * Deletes a pod through the API, as an eviction would; does not wait for its end. `graceSeconds` 0 is at
 * once.
 */
export async function deletePod(pod: string, options: { graceSeconds?: number } = {}): Promise<void> {
  const { namespace, name } = podRef(pod);
  const grace = options.graceSeconds;
  const force = grace === 0 ? ["--force"] : [];
  const args = grace === undefined ? [] : [`--grace-period=${grace}`, ...force];
  await kubectl(["-n", namespace, "delete", "pod", name, "--wait=false", ...args]);
}

/** Takes a node off the network without closing a connection. Its pods run, and reach each other. */
export async function nodeDown(node: string): Promise<void> {
  // The host's end: inside the namespace the routes would go and connections would fail at once.
  await run("ip", ["link", "set", nodeNamed(node).link, "down"]);
}

/** Brings a node back. */
export async function nodeUp(node: string): Promise<void> {
  await run("ip", ["link", "set", nodeNamed(node).link, "up"]);
}

/**
 * Evicts all pods of a node, or those of a label selector, as an administrator does before maintenance. Waits
 * for what disruption budgets delay.
 */
export async function drainNode(node: string, selector = ""): Promise<void> {
  const args = ["--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=120s"];
  await kubectl(["drain", node, `--pod-selector=${selector}`, ...args], { timeoutMs: 130_000 });
}

/** Allows pods on a drained node again. */
export async function uncordonNode(node: string): Promise<void> {
  await kubectl(["uncordon", node]);
}

export interface Cut {
  /** "in": nothing reaches the pod; "out": nothing leaves it. */
  readonly direction: "both" | "in" | "out";
  /** Only the traffic with this pod or address; absent: with everybody, kubelet's probes included. */
  readonly peer?: string;
}

/** Drops a pod's traffic, that of open connections too. Cuts add up until `healPod`. */
export async function cutPod(pod: string, cut: Cut): Promise<void> {
  const { pausePid } = await findPod(pod);
  const peer = cut.peer === undefined ? undefined : await address(cut.peer);
  for (const rule of cutRules(cut.direction, peer)) await inPod(pausePid, ["iptables", "-w", "-I", ...rule]);
}

/**
 * The rules of a cut, as iptables takes them after -I. The loopback still works: mysqld and agent share it.
 */
export function cutRules(direction: Cut["direction"], peer?: string): string[][] {
  const incoming = ["INPUT", "!", "-i", "lo", ...(peer === undefined ? [] : ["-s", peer]), "-j", "DROP"];
  const outgoing = ["OUTPUT", "!", "-o", "lo", ...(peer === undefined ? [] : ["-d", peer]), "-j", "DROP"];
  if (direction === "in") return [incoming];
  if (direction === "out") return [outgoing];
  return [incoming, outgoing];
}

/** Ends every cut of a pod. */
export async function healPod(pod: string): Promise<void> {
  const { pausePid } = await findPod(pod);
  await inPod(pausePid, ["iptables", "-w", "-F"]);
}

const isAddress = (text: string): boolean => /^\d+\.\d+\.\d+\.\d+(\/\d+)?$/.test(text);

const address = (peer: string): Promise<string> => (isAddress(peer) ? Promise.resolve(peer) : podIp(peer));

// The pause's namespace outlives every restart of a container.
const inPod = (pausePid: number, command: readonly string[]): Promise<string> =>
  run("nsenter", [`--net=/proc/${pausePid}/ns/net`, "--", ...command]);

const FILLER = ".porpoise-fill";

/**
 * Fills the file system under a path of a pod, leaving `leaveBytes` (default 0). Only volumes with a file
 * system of their own: the storage class `limited`, or an emptyDir in memory. @throws Refusal for the
 * machine's disk.
 */
export async function fillVolume(pod: string, path: string, leaveBytes = 0): Promise<number> {
  const dir = await insidePod(pod, path);
  if (statSync(dir).dev === statSync(paths().state).dev) {
    throw new Refusal(`${path} of ${pod} lies on this machine's own disk: use the storage class limited.`);
  }
  const file = join(dir, FILLER);
  const { bavail, bsize } = statfsSync(dir);
  const bytes = Math.max(0, Number(bavail) * Number(bsize) - leaveBytes);
  // Other writers take some of it meanwhile, and so does the file system.
  const sure = leaveBytes > 0 ? bytes : bytes - LAST_BYTES;
  // Allocated, not written: on the sparse file beneath it costs no disk.
  if (sure > 0) await run("fallocate", ["-l", String(sure), file]);
  if (leaveBytes === 0) fillUp(file);
  return bytes;
}

const LAST_BYTES = 4 * 2 ** 20;

/** Appends until the file system takes no more. */
function fillUp(file: string): void {
  const block = Buffer.alloc(4_096);
  try {
    for (let written = 0; written < 4 * LAST_BYTES; written += block.length) appendFileSync(file, block);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOSPC") return;
    throw error;
  }
  throw new Error(`${file}: there is room again and again`);
}

/** Frees the space. */
export async function emptyVolume(pod: string, path: string): Promise<void> {
  rmSync(join(await insidePod(pod, path), FILLER), { force: true });
}

/**
 * A directory of a pod as a path on this machine; valid as long as the process through which it was found.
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
  if (pid === undefined) throw new Error("the API server does not run");
  process.kill(pid, signal);
}

/** Freezes the API server: connections stay open, and it does not answer. */
export const freezeApi = (): void => signalApi("SIGSTOP");

/** Lets the API server continue. */
export const thawApi = (): void => signalApi("SIGCONT");
