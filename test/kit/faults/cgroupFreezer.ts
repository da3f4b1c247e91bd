/**
 * Freezes processes with the cgroup v2 freezer. Unlike SIGSTOP and SIGCONT, it is independent of the signals
 * that the processes exchange: a thaw does not resume a mysqld that its supervisor has suspended, and the
 * supervisor cannot end the freeze. A frozen process can still be killed.
 */
import { mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const PREFIX = "porpoise-freeze-";
/** A younger empty cgroup may belong to a concurrent test that is about to use it. */
const LEFTOVER_AGE_MS = 60_000;

/** The processes of each freeze in effect, by the directory of its cgroup. */
const freezes = new Map<string, readonly number[]>();

/**
 * Freezes the processes simultaneously, and returns a function that thaws them. A process that is part of two
 * freezes runs again when both have ended.
 */
export function freezeInCgroup(pids: readonly number[]): () => void {
  const parent = findOwnCgroup();
  removeLeftovers(parent);
  const cgroup = join(parent, `${PREFIX}${Date.now()}-${process.hrtime.bigint()}`);
  mkdirSync(cgroup);
  for (const pid of pids) if (findFreeze(pid) === undefined) moveProcess(pid, cgroup);
  writeFileSync(join(cgroup, "cgroup.freeze"), "1");
  freezes.set(cgroup, pids);
  return () => {
    if (!freezes.delete(cgroup)) return;
    for (const pid of listProcesses(cgroup)) {
      const other = findFreeze(pid);
      if (other !== undefined) moveProcess(pid, other);
    }
    writeFileSync(join(cgroup, "cgroup.freeze"), "0");
    for (const pid of listProcesses(cgroup)) moveProcess(pid, parent);
    removeIfEmpty(cgroup);
  };
}

const findFreeze = (pid: number): string | undefined =>
  [...freezes].find(([, pids]) => pids.includes(pid))?.[0];

function findOwnCgroup(): string {
  const mount = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync("/proc/self/mounts", "utf8"))?.[1];
  const path = /^0::(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  if (mount === undefined || path === undefined)
    throw new Error("freezing a process requires a writable cgroup v2 file system");
  return join(mount, path);
}

const listProcesses = (cgroup: string): number[] =>
  readFileSync(join(cgroup, "cgroup.procs"), "utf8")
    .split("\n")
    .map(Number)
    .filter((pid) => pid > 0);

function moveProcess(pid: number, cgroup: string): void {
  try {
    writeFileSync(join(cgroup, "cgroup.procs"), String(pid));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ESRCH") throw cause;
  }
}

/** A cgroup remains if a test was interrupted, or if one of its processes was still exiting at the thaw. */
function removeLeftovers(parent: string): void {
  for (const name of readdirSync(parent).filter((each) => each.startsWith(PREFIX))) {
    const cgroup = join(parent, name);
    const ageMs = Date.now() - Number.parseInt(name.slice(PREFIX.length));
    if (ageMs > LEFTOVER_AGE_MS && !freezes.has(cgroup)) removeIfEmpty(cgroup);
  }
}

function removeIfEmpty(cgroup: string): void {
  try {
    rmdirSync(cgroup);
  } catch {
    // It still contains a process, or another test has removed it.
  }
}
