/** Prints a cluster's progress towards Ready, one line per change. */
import type { ClusterStateSnapshot } from "./snapshot";

type Status = NonNullable<NonNullable<ClusterStateSnapshot["cluster"]>["status"]>;

/** Describes the cluster's phase, anything that blocks it, and the phase of each instance. */
export function describeClusterProgress({
  cluster,
  pods,
  members,
}: ClusterStateSnapshot): Map<string, string> {
  const lines = new Map([["cluster", describeClusterPhase(cluster?.status)]]);
  for (const pod of pods)
    lines.set(pod.instance, members.get(pod.instance)?.phase ?? describePodStartup(pod));
  return lines;
}

function describeClusterPhase(status: Status | undefined): string {
  const phase = status?.phase ?? "applied";
  const stalled = status?.conditions?.find(({ type, status: is }) => type === "Stalled" && is === "True");
  return stalled?.message ? `${phase}: ${stalled.message}` : phase;
}

function describePodStartup({ node, ip }: ClusterStateSnapshot["pods"][number]): string {
  if (node === undefined) return "waiting for a node";
  return ip === undefined ? `starting on ${node}` : "starting the agent";
}

/**
 * Prints each change with the elapsed seconds. Changes that affect only numbers, such as the lag, are
 * ignored.
 */
export function createClusterProgressPrinter(
  print: (line: string) => void,
  now: () => number = Date.now,
): (view: ClusterStateSnapshot) => void {
  const startedAt = now();
  const last = new Map<string, string>();
  return (view) => {
    for (const [who, what] of describeClusterProgress(view)) {
      const shape = what.replace(/\d+(\.\d+)?/g, "#");
      if (last.get(who) === shape) continue;
      last.set(who, shape);
      print(`${((now() - startedAt) / 1000).toFixed(1).padStart(5)} s  ${who.padEnd(8)} ${what}`);
    }
  };
}
