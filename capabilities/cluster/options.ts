/**
 * my.cnf. Pure; what is in it is api/plan/effectiveOptions.ts's, the agent adds its own reserved options
 * last.
 */
import type { Options } from "../../api/plan/effectiveOptions";

export { effective, sqlValue, type Options } from "../../api/plan/effectiveOptions";

/**
 * Options that some builds of mysqld lack; the official image has no NUMA support. With the `loose_` prefix,
 * such a build logs a warning instead of refusing to start.
 */
const BUILD_DEPENDENT_OPTIONS = new Set(["innodb_numa_interleave"]);

const nameInFile = (name: string): string => (BUILD_DEPENDENT_OPTIONS.has(name) ? `loose_${name}` : name);

/**
 * my.cnf. A line break in a value would be a line of its own: such a value is refused by admission, cut here.
 */
export function myCnf(options: Options): string {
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
