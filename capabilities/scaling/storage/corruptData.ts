/** Describes corrupt data and its remedy for the StorageHealthy condition. Pure. */
import { isCorrupt, type ObservedInstance } from "../../core/cluster/instance";
import { findClusterCondition, type ClusterStatusContext } from "../../core/reconciler/statusFacts";

const NO_INTACT_COPY =
  "No other member is known to have an intact copy. Drop each corrupt table and reload it from a dump, or restore a backup (docs/storage.md).";
const NO_SUCCESSOR =
  "No intact member can be the primary at the moment. If none recovers, drop each corrupt table and reload it from a dump, or restore a backup (docs/storage.md).";

/** Returns undefined if no member has corrupt data. */
export function describeCorruptData(facts: ClusterStatusContext): string | undefined {
  const instances = (facts.observed.instances ?? []).filter(({ kind }) => kind !== "witness");
  const corrupt = instances.filter(isCorrupt);
  if (corrupt.length === 0) return keepWhileSilent(facts, instances);
  const hasSuccessor = facts.members.assessments.some(({ canTakeOver }) => canTakeOver);
  const advice = hasSuccessor ? "Check the node's disk." : NO_SUCCESSOR;
  const remedy = instances.every(isCorrupt) ? NO_INTACT_COPY : advice;
  return `${corrupt.map(describeDamage).join(" ")} ${remedy}`;
}

const FOUND = "There is a corrupt page";
const FOUND_IN_0_5_0 = "InnoDB found a corrupt page";
const introduce = (name: string): string => `${FOUND} on ${name}, in `;

/** A table's name may contain any character, so it is quoted with escapes. */
function describeDamage({ name, member }: ObservedInstance): string {
  const tables = (member?.corruption?.tables ?? []).map((table) => JSON.stringify(table));
  return `${introduce(name)}${tables.length === 0 ? "a tablespace that its log identifies" : tables.join(", ")}.`;
}

/** A member whose agent does not respond, as during a restart, has not been repaired. */
function keepWhileSilent(
  { cluster }: ClusterStatusContext,
  instances: readonly ObservedInstance[],
): string | undefined {
  const { reason, message: stored = "" } = findClusterCondition(cluster.status, "StorageHealthy") ?? {};
  const message = stored.replaceAll(FOUND_IN_0_5_0, FOUND);
  const isSilent = instances.some(({ name, member }) => !member && message.includes(introduce(name)));
  return reason === "Corrupt" && isSilent ? message.slice(message.indexOf(FOUND)) : undefined;
}
