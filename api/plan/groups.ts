/** Resolves the spec for a group of members. Read pools and the witness override parts of it. */
import { VOTERS, WITNESS, type GroupName, type ReadReplicas, type SpecMember } from "../kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLClusterSpec } from "../kinds/mysqlcluster";
import { parseQuantity } from "../kinds/quantity";
import { podParts } from "./rollout";

/**
 * A witness runs only the agent and the supervisor. They use 105 and 51 MiB when idle, mostly for Node.js.
 */
const WITNESS_RESOURCES = {
  requests: { cpu: "50m", memory: "192Mi" },
  limits: { memory: "384Mi" },
} as const;
/** The `agent/` folder needs a few kilobytes. This is the smallest size that every StorageClass accepts. */
const WITNESS_VOLUME = "1Gi";

/**
 * Returns the spec that applies to the members of `group`, or to one instance if `ordinal` is given. An
 * unknown pool gets the settings of the instances.
 */
export function groupSpec(
  spec: DefaultedMySQLClusterSpec,
  group: GroupName,
  ordinal?: number,
): DefaultedMySQLClusterSpec {
  return withInherited(group === VOTERS ? overridden(spec, ordinal) : ownSpec(spec, group));
}

type Override = NonNullable<MySQLClusterSpec["overrides"]>[number];

/** Finds an instance's entry in `spec.overrides`. Admission allows at most one. */
const overrideOf = (
  { overrides = [] }: Pick<MySQLClusterSpec, "overrides">,
  ordinal: number | undefined,
): Override | undefined =>
  ordinal === undefined ? undefined : overrides.find(({ ordinals }) => ordinals.includes(ordinal));

const WEIGHT = 50;

/** The instance with the highest weight is the preferred primary. */
export const weightOf = (spec: Pick<MySQLClusterSpec, "overrides">, ordinal: number): number =>
  overrideOf(spec, ordinal)?.weight ?? WEIGHT;

function overridden(spec: DefaultedMySQLClusterSpec, ordinal?: number): DefaultedMySQLClusterSpec {
  const own = overrideOf(spec, ordinal);
  if (own === undefined) return spec;
  return {
    ...spec,
    resources: resourcesOf(spec, own),
    storage: { ...spec.storage, ...own.storage },
    pod: { ...spec.pod, ...own.pod },
  };
}

/**
 * Names the set of options that a member starts with, which depends on its memory. The name is "" for the
 * instances, the name of a pool, or the ordinal of an instance with its own resources. Pool names are never
 * numbers, so the names cannot collide.
 */
export function sizeOf(
  spec: Pick<MySQLClusterSpec, "overrides">,
  { group, ordinal }: Pick<SpecMember, "group" | "ordinal">,
): string {
  if (group !== VOTERS) return group;
  return overrideOf(spec, ordinal)?.resources === undefined ? "" : String(ordinal);
}

/** Adds the cluster-wide labels and annotations to the pods' own, which take precedence. */
function withInherited(spec: DefaultedMySQLClusterSpec): DefaultedMySQLClusterSpec {
  const { pod, inheritedMetadata } = spec;
  if (inheritedMetadata === undefined) return spec;
  const labels = { ...inheritedMetadata.labels, ...pod.labels };
  const annotations = { ...inheritedMetadata.annotations, ...pod.annotations };
  return { ...spec, pod: { ...pod, labels, annotations } };
}

function ownSpec(spec: DefaultedMySQLClusterSpec, group: GroupName): DefaultedMySQLClusterSpec {
  if (group === WITNESS) {
    const storage = { ...spec.storage, size: WITNESS_VOLUME, extra: [] };
    return { ...spec, resources: WITNESS_RESOURCES, storage, pod: { ...spec.pod, ...spec.witness?.pod } };
  }
  const pool = poolOf(spec, group);
  return {
    ...spec,
    resources: resourcesOf(spec, pool),
    storage: { ...spec.storage, ...pool?.storage },
    pod: { ...spec.pod, ...pool?.pod },
  };
}

export function poolOf(spec: DefaultedMySQLClusterSpec, name: GroupName): ReadReplicas | undefined {
  return spec.readReplicas?.find((pool) => pool.name === name);
}

/** Returns the fields of the spec that restart the group's members when they change. */
export function restartParts(
  spec: DefaultedMySQLClusterSpec,
  group: GroupName,
  ordinal?: number,
): Readonly<Record<string, unknown>> {
  return podParts(groupSpec(spec, group, ordinal));
}

/** Returns the memory that my.cnf is sized for: the MySQL container's limit, or else its request. */
export function groupMemory(spec: DefaultedMySQLClusterSpec, group: GroupName, ordinal?: number): number {
  const { limits, requests } = groupSpec(spec, group, ordinal).resources;
  return parseQuantity(String(limits?.memory ?? requests.memory));
}

/**
 * A pool's requests are merged over those of the instances. Limits are not inherited, because an inherited
 * limit could be below the pool's request.
 */
function resourcesOf(
  spec: DefaultedMySQLClusterSpec,
  pool: Pick<ReadReplicas, "resources"> | undefined,
): DefaultedMySQLClusterSpec["resources"] {
  if (pool?.resources === undefined) return spec.resources;
  const { requests, limits } = pool.resources;
  return { requests: { ...spec.resources.requests, ...requests }, ...(limits && { limits }) };
}
