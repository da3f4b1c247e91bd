/** Prints a cluster's progress towards Ready, one line per change. */
import type { View } from "./view";

type Status = NonNullable<NonNullable<View["cluster"]>["status"]>;

/** Describes the cluster's phase, anything that blocks it, and the phase of each instance. */
export function statusLines({ cluster, pods, members }: View): Map<string, string> {
  const lines = new Map([["cluster", clusterLine(cluster?.status)]]);
  for (const pod of pods) lines.set(pod.instance, members.get(pod.instance)?.phase ?? podLine(pod));
  return lines;
}

function clusterLine(status: Status | undefined): string {
  const phase = status?.phase ?? "applied";
  const stalled = status?.conditions?.find(({ type, status: is }) => type === "Stalled" && is === "True");
  return stalled?.message ? `${phase}: ${stalled.message}` : phase;
}

function podLine({ node, ip }: View["pods"][number]): string {
  if (node === undefined) return "waiting for a node";
  return ip === undefined ? `starting on ${node}` : "starting the agent";
}

/**
 * Prints each change with the elapsed seconds. Changes that affect only numbers, such as the lag, are
 * ignored.
 */
export function progressPrinter(
  print: (line: string) => void,
  now: () => number = Date.now,
): (view: View) => void {
  const started = now();
  const last = new Map<string, string>();
  return (view) => {
    for (const [who, what] of statusLines(view)) {
      const shape = what.replace(/\d+(\.\d+)?/g, "#");
      if (last.get(who) === shape) continue;
      last.set(who, shape);
      print(`${((now() - started) / 1000).toFixed(1).padStart(5)} s  ${who.padEnd(8)} ${what}`);
    }
  };
}
