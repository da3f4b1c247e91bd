/**
 * Renders my.cnf from the options of api/plan/effectiveOptions.ts. The agent appends its reserved options.
 */
import type { MyCnfOptions } from "../../../../api/plan/effectiveOptions";

export { computeEffectiveOptions } from "../../../../api/plan/effectiveOptions";

/**
 * Options that some builds of mysqld lack; the official image has no NUMA support. With the `loose_` prefix,
 * such a build logs a warning instead of refusing to start.
 */
const BUILD_DEPENDENT_OPTIONS = new Set(["innodb_numa_interleave"]);

const nameInFile = (name: string): string => (BUILD_DEPENDENT_OPTIONS.has(name) ? `loose_${name}` : name);

/**
 * A line break in a value would inject another option. Admission rejects such values, and they are truncated
 * here too.
 */
export function renderMyCnf(options: MyCnfOptions): string {
  const lines = Object.entries(options).map(
    ([name, value]) => `${nameInFile(name)} = ${value.split(/[\r\n]/)[0] ?? ""}`,
  );
  return [
    "# Written by Porpoise from spec.config; the agent adds its own options last.",
    "[mysqld]",
    ...lines,
    "",
  ].join("\n");
}
