/** Expands the table of drills into runs, and orders them. */
import type { Drill } from "./drill";
import type { InstanceCount } from "./drillCluster";

export interface DrillRun {
  /** The drill's name and its number of instances, as in `total-loss-3`. */
  readonly id: string;
  readonly drill: Drill;
  readonly instances: InstanceCount;
}

export const needsNewCluster = ({ spec, prepare }: Drill): boolean =>
  spec !== undefined || prepare !== undefined;

/** Drills that pass their cluster on come directly before those that use one up. */
const rank = ({ drill, instances }: DrillRun): number =>
  needsNewCluster(drill) ? 0 : 2 * instances + (drill.isClusterReusable ? 0 : 1);

/** `only` lists names or IDs in order. If empty, it selects everything. @throws Error if one is unknown. */
export function selectDrillRuns(drills: readonly Drill[], only: readonly string[]): readonly DrillRun[] {
  const all = drills.flatMap((drill) =>
    drill.instances.map((instances) => ({ id: `${drill.name}-${instances}`, drill, instances })),
  );
  const matches = (run: DrillRun, word: string): boolean => word === run.id || word === run.drill.name;
  const unknown = only.find((word) => !all.some((run) => matches(run, word)));
  if (unknown !== undefined)
    throw new Error(`ONLY must name some of ${all.map(({ id }) => id).join(", ")}; got ${unknown}`);
  if (only.length === 0) return all.sort((a, b) => rank(a) - rank(b));
  return [...new Set(only.flatMap((word) => all.filter((run) => matches(run, word))))];
}
