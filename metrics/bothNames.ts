/**
 * MySQL 8.4 renamed master and slave to source and replica, and mysqld_exporter derives metric names from the
 * server's terms. Dashboards and alerts use either form, so these metrics are exported under both names.
 * Pure.
 */
import type { Families, Family } from "./exposition";

const RENAMED = /^(mysql_slave_status_|mysql_global_(?:status|variables)_)(\w+)$/;
/** Pairs of old and new terms. Only whole words match, so `replicate_do_db` is unaffected. */
const WORDS = [
  ["master", "source"],
  ["slave", "replica"],
] as const;

/** Metrics that the exporter itself renamed, mapped from the new name to the old one. */
const OTHERS: Readonly<Record<string, string>> = {
  mysql_info_schema_processlist_threads: "mysql_info_schema_threads",
};

/** Returns the metric's name under the other terminology, or undefined if it has only one name. */
export function otherName(name: string): string | undefined {
  const other = OTHERS[name];
  if (other !== undefined) return other;
  const [, prefix, rest] = RENAMED.exec(name) ?? [];
  if (prefix === undefined || rest === undefined) return undefined;
  const words = rest.split("_");
  const isNew = words.some((word) => WORDS.some(([, now]) => word === now));
  const [from, to] = isNew ? ([1, 0] as const) : ([0, 1] as const);
  const changed = words.map((word) => WORDS.find((pair) => pair[from] === word)?.[to] ?? word).join("_");
  return changed === rest ? undefined : prefix + changed;
}

export function withBothNames(families: Families): Families {
  const more = [...families].flatMap(([name, family]): (readonly [string, Family])[] => {
    const other = otherName(name);
    if (other === undefined || families.has(other)) return [];
    const samples = family.samples.map((sample) => other + sample.slice(name.length));
    return [[other, { ...family, help: `Alias of ${name}.`, samples }]];
  });
  return new Map([...families, ...more]);
}
