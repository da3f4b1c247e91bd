import { hashFnv1a } from "../../utils/fnv1a";
import { INSTANCES_GROUP, type DeclaredMember } from "../kinds/members";
import type { MySQLCluster } from "../kinds/mysqlcluster";

/**
 * An instance's server ID is 1 + base + ordinal, or `spec.serverIdBase` + ordinal. The base is derived from
 * the cluster's UID, so that two clusters that replicate from each other do not collide, and leaves room for
 * 1000 ordinals. A read replica's ID is derived from its full name and lies above that range, so that adding
 * or removing a pool changes no other ID.
 */
export function computeServerId(
  { metadata, spec }: Pick<MySQLCluster, "metadata"> & Partial<Pick<MySQLCluster, "spec">>,
  { name, group, ordinal }: DeclaredMember,
): number {
  const seed = metadata.uid ?? metadata.name;
  const base = spec?.serverIdBase;
  if (group === INSTANCES_GROUP) return (base ?? 1 + (hashFnv1a(Buffer.from(seed)) % BASES) * 1000) + ordinal;
  const id = 1 + BASES * 1000 + (hashFnv1a(Buffer.from(`${seed}/${name}`)) % (2 ** 32 - 2 - BASES * 1000));
  // A user-defined base may lie in the range of the read replicas.
  return base !== undefined && id >= base && id < base + MAX_ORDINALS ? BASES * 1000 - (id - base) : id;
}

/** The schema's limit on instance ordinals. */
const MAX_ORDINALS = 64;

const BASES = 4_000_000;
