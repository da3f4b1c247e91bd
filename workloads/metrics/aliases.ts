/**
 * MySQL 8.4 renamed master and slave to source and replica, and mysqld_exporter derives metric names from the
 * server's terms. Dashboards and alerts use either form, so these metrics are exported under both names.
 * Pure.
 */
import type { MetricFamilies, MetricFamily } from "./exposition";

const RENAMED = /^(mysql_slave_status_|mysql_global_(?:status|variables)_)(\w+)$/;
/** Pairs of old and new terms. Only whole words match, so `replicate_do_db` is unaffected. */
const TERMS = [
  ["master", "source"],
  ["slave", "replica"],
] as const;

/** Metrics that the exporter itself renamed, mapped from the new name to the old one. */
const EXPORTER_RENAMES: Readonly<Record<string, string>> = {
  mysql_info_schema_processlist_threads: "mysql_info_schema_threads",
};

/** Returns the metric's name under the other terminology, or undefined if it has only one name. */
export function findMetricAlias(name: string): string | undefined {
  const other = EXPORTER_RENAMES[name];
  if (other !== undefined) return other;
  const [, prefix, rest] = RENAMED.exec(name) ?? [];
  if (prefix === undefined || rest === undefined) return undefined;
  const words = rest.split("_");
  const isNew = words.some((word) => TERMS.some(([, now]) => word === now));
  const [from, to] = isNew ? ([1, 0] as const) : ([0, 1] as const);
  const changed = words.map((word) => TERMS.find((pair) => pair[from] === word)?.[to] ?? word).join("_");
  return changed === rest ? undefined : prefix + changed;
}

export function addMetricAliases(families: MetricFamilies): MetricFamilies {
  const more = [...families].flatMap(([name, family]): (readonly [string, MetricFamily])[] => {
    const other = findMetricAlias(name);
    if (other === undefined || families.has(other)) return [];
    const samples = family.samples.map((sample) => other + sample.slice(name.length));
    return [[other, { ...family, help: `Alias of ${name}.`, samples }]];
  });
  return new Map([...families, ...more]);
}
