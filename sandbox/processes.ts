/** Reads the host's processes from /proc, and identifies those that belong to a sandbox. */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { join } from "node:path";
import { SANDBOX_CONTROL_PLANE, SANDBOX_NODES, getSandboxPaths } from "./config";
import { isProcessAlive } from "../scripts/lib/fileLock";

export interface HostProcess {
  readonly pid: number;
  readonly comm: string;
  readonly cmdline: readonly string[];
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined; // The process has exited.
  }
}

/** Returns undefined if the process has exited. */
export function readHostProcess(pid: number): HostProcess | undefined {
  const comm = read(`/proc/${pid}/comm`);
  const cmdline = read(`/proc/${pid}/cmdline`);
  if (comm === undefined || cmdline === undefined) return undefined;
  return { pid, comm: comm.trim(), cmdline: cmdline.split("\0").slice(0, -1) };
}

/** Returns the PID of a sandbox daemon, if it is still running. */
export function findDaemonPid(name: string, checkout?: string): number | undefined {
  const text = read(join(getSandboxPaths(checkout).pids, `${name}.json`));
  if (text === undefined) return undefined;
  const record = JSON.parse(text) as { pid: number; start?: string };
  return isProcessAlive(record.pid, record.start) ? record.pid : undefined;
}

const listPids = (): number[] =>
  readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map(Number);

function mapNetnsByInode(): Map<number, string> {
  const ids = new Map<number, string>();
  for (const netns of [SANDBOX_CONTROL_PLANE.netns, ...SANDBOX_NODES.map((node) => node.netns)]) {
    const file = `/run/netns/${netns}`;
    if (existsSync(file)) ids.set(statSync(file).ino, netns);
  }
  return ids;
}

export const hasProcessNamed = (comm: string): boolean =>
  listPids().some((pid) => isProcessAlive(pid, undefined) && readHostProcess(pid)?.comm === comm);

/**
 * Lists the sandbox processes of any checkout. Daemons, shims and test clients are found by network
 * namespace. Containers have their own namespaces, so they are found by cgroup.
 */
export function listSandboxProcesses(): { pid: number; netns: string }[] {
  const ids = mapNetnsByInode();
  const found: { pid: number; netns: string }[] = [];
  for (const pid of listPids()) {
    const owner = findProcessNetns(pid, ids) ?? findNodeCgroup(pid);
    if (owner !== undefined) found.push({ pid, netns: owner });
  }
  return found;
}

function findProcessNetns(pid: number, ids: ReadonlyMap<number, string>): string | undefined {
  try {
    const inode = /\[(\d+)\]/.exec(readlinkSync(`/proc/${pid}/ns/net`))?.[1];
    return inode === undefined ? undefined : ids.get(Number(inode));
  } catch {
    return undefined;
  }
}

function findNodeCgroup(pid: number): string | undefined {
  return /:\/(pp-node\d+)(\/|$)/m.exec(read(`/proc/${pid}/cgroup`) ?? "")?.[1];
}

/**
 * Lists the Node.js processes that run in a checkout, such as tests, benchmarks and builds. Shells and the
 * sandbox's own processes are excluded.
 */
export function listCheckoutProcesses(checkout: string): number[] {
  const sandboxPids = new Set(listSandboxProcesses().map(({ pid }) => pid));
  return listPids().filter((pid) => {
    const program = readHostProcess(pid)?.cmdline[0] ?? "";
    return (
      /(^|\/)(node|npm)( |$)/.test(program) &&
      !sandboxPids.has(pid) &&
      isBelow(workingDirectory(pid), checkout)
    );
  });
}

const isBelow = (dir: string | undefined, root: string): boolean =>
  dir !== undefined && (dir === root || dir.startsWith(`${root}/`));

function workingDirectory(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    return undefined; // The process has exited.
  }
}
