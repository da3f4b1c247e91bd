/**
 * Detects that the kernel killed mysqld for lack of memory. If the rest of the container survives, Kubernetes
 * reports nothing, and the only evidence is a counter of the container's cgroup. The agent reads it, because a
 * running pod keeps the supervisor of the release that created it.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { OUT_OF_MEMORY_EXIT } from "../../../api/wire/startFailure";
import type { MysqldExit, SupervisorState } from "../../supervisor/protocol";

/** Returns the number of OOM kills in this process's cgroup, or undefined if the kernel does not expose it. */
export function readOomKillCount(root = "/"): number | undefined {
  const read = (...path: string[]): string => {
    try {
      return readFileSync(join(root, ...path), "utf8");
    } catch {
      return "";
    }
  };
  const cgroups = read("proc/self/cgroup");
  const v1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m.exec(cgroups)?.[1];
  const own = v1 ?? /^0::(.*)$/m.exec(cgroups)?.[1] ?? "/";
  const [mount, file] =
    v1 === undefined ? ["sys/fs/cgroup", "memory.events"] : ["sys/fs/cgroup/memory", "memory.oom_control"];
  // A container runtime usually mounts only the container's own cgroup, whatever its path on the node is.
  const count = /^oom_kill (\d+)$/m.exec(read(mount, own, file) || read(mount, file))?.[1];
  return count === undefined ? undefined : Number(count);
}

export class OomKillDetector {
  private countAtStart: number | undefined;
  private verdict: { readonly pid: number; readonly isOomKill: boolean } | undefined;
  private oomKillAt: string | undefined;

  constructor(private readonly readCount: () => number | undefined = readOomKillCount) {
    this.recordStart();
  }

  /** Call this before mysqld starts, so that earlier kills are not attributed to it. */
  recordStart(): void {
    this.countAtStart = this.readCount();
  }

  /** The kernel counts a kill before it sends the signal, so the first answer for an exit is final. */
  isOomKill(exit: MysqldExit | undefined): boolean {
    if (exit === undefined || exit.wanted || exit.watchdog) return false;
    if (exit.signal !== "SIGKILL" && exit.signal !== "dying") return false;
    if (this.verdict?.pid !== exit.pid)
      this.verdict = { pid: exit.pid, isOomKill: (this.readCount() ?? 0) > (this.countAtStart ?? Infinity) };
    return this.verdict.isOomKill;
  }

  /** Returns the supervisor's record of the last unexpected exit, with the cause if it was an OOM kill. */
  explainLastEnd({
    lastExit,
    lastEnd,
  }: Pick<SupervisorState, "lastExit" | "lastEnd">): MemberStatus["lastEnd"] {
    if (lastEnd === undefined) return undefined;
    if (lastExit?.kind === "serve" && this.isOomKill(lastExit)) this.oomKillAt = lastEnd.at;
    return {
      ...lastEnd,
      errors: [...lastEnd.errors],
      ...(lastEnd.at === this.oomKillAt && OUT_OF_MEMORY_EXIT),
    };
  }
}
