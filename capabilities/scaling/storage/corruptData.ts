/** Describes corrupt data and its remedy for the StorageHealthy condition. Pure. */
import { getCorruptTables } from "../../core/cluster/instance";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";

const NO_INTACT_COPY =
  "No other member is known to have an intact copy. Drop each corrupt table and reload it from a dump, or restore a backup (docs/storage.md).";
const NO_SUCCESSOR =
  "No intact member can be the primary at the moment. If none recovers, drop each corrupt table and reload it from a dump, or restore a backup (docs/storage.md).";

/** Returns undefined if no member has corrupt data. */
export function describeCorruptData(facts: ClusterStatusContext): string | undefined {
  const instances = (facts.observed.instances ?? []).filter(({ kind }) => kind !== "witness");
  const damage = instances.flatMap((instance) => {
    const tables = getCorruptTables(instance, facts.cluster);
    return tables ? [describeDamage(instance.name, tables)] : [];
  });
  if (damage.length === 0) return undefined;
  const hasSuccessor = facts.members.assessments.some(({ canTakeOver }) => canTakeOver);
  const advice = hasSuccessor ? "Check the node's disk." : NO_SUCCESSOR;
  const remedy = damage.length === instances.length ? NO_INTACT_COPY : advice;
  return `${damage.join(" ")} ${remedy}`;
}

/** A table's name may contain any character, so it is quoted with escapes. */
function describeDamage(name: string, tables: readonly string[]): string {
  const quoted = tables.map((table) => JSON.stringify(table)).join(", ");
  return `There is a corrupt page on ${name}, in ${quoted || "a tablespace that its log identifies"}.`;
}
