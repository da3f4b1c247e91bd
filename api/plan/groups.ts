/** Resolves the spec for a group of members. Read pools and the witness override parts of it. */
import {
  INSTANCES_GROUP,
  WITNESS_GROUP,
  type PodTemplateGroup,
  type ReadReplicaPoolSpec,
  type DeclaredMember,
} from "../kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLClusterSpec } from "../kinds/mysqlcluster";
import { parseQuantity } from "../kinds/quantity";
import { selectPodTemplateFields } from "./rollout";

/**
 * A witness runs only the agent and the supervisor. They use 105 and 51 MiB when idle, mostly for Node.js.
 */
const WITNESS_RESOURCES = { requests: { cpu: "50m", memory: "192Mi" }, limits: { memory: "384Mi" } } as const;

/** The result is part of the pod's revision, so it must not change for a witness without its own resources. */
function resolveWitnessResources({
  witness,
}: DefaultedMySQLClusterSpec): DefaultedMySQLClusterSpec["resources"] {
  const requests = { ...WITNESS_RESOURCES.requests, ...witness?.resources?.requests };
  const { memory } = WITNESS_RESOURCES.limits;
  const isLarger = parseQuantity(requests.memory) > parseQuantity(memory);
  return { requests, limits: { memory: isLarger ? requests.memory : memory, ...witness?.resources?.limits } };
}

/**
 * A witness stores a few kilobytes, but some classes reject small volumes: GKE Hyperdisk needs 4Gi. The
 * instances' size is known to suit the class. The result applies only to a new claim.
 */
function getWitnessVolumeSize({ storage, witness }: DefaultedMySQLClusterSpec): string | number {
  if (witness?.storage?.size !== undefined) return witness.storage.size;
  const bytes = parseQuantity(storage.size);
  if (bytes > parseQuantity("10Gi")) return "10Gi";
  return bytes < parseQuantity("1Gi") ? "1Gi" : storage.size;
}

/**
 * Returns the spec that applies to the members of `group`, or to one instance if `ordinal` is given. An
 * unknown pool gets the settings of the instances.
 */
export function resolveGroupSpec(
  spec: DefaultedMySQLClusterSpec,
  group: PodTemplateGroup,
  ordinal?: number,
): DefaultedMySQLClusterSpec {
  return withInheritedMetadata(
    group === INSTANCES_GROUP ? applyInstanceOverride(spec, ordinal) : resolvePoolOrWitnessSpec(spec, group),
  );
}

type Override = NonNullable<MySQLClusterSpec["overrides"]>[number];

/** Finds an instance's entry in `spec.overrides`. Admission allows at most one. */
const findOverride = (
  { overrides = [] }: Pick<MySQLClusterSpec, "overrides">,
  ordinal: number | undefined,
): Override | undefined =>
  ordinal === undefined ? undefined : overrides.find(({ ordinals }) => ordinals.includes(ordinal));

const DEFAULT_WEIGHT = 50;

/** The instance with the highest weight is the preferred primary. */
export const getInstanceWeight = (spec: Pick<MySQLClusterSpec, "overrides">, ordinal: number): number =>
  findOverride(spec, ordinal)?.weight ?? DEFAULT_WEIGHT;

function applyInstanceOverride(spec: DefaultedMySQLClusterSpec, ordinal?: number): DefaultedMySQLClusterSpec {
  const override = findOverride(spec, ordinal);
  if (override === undefined) return spec;
  return {
    ...spec,
    resources: resolveResources(spec, override),
    storage: { ...spec.storage, ...override.storage },
    pod: { ...spec.pod, ...override.pod },
  };
}

/**
 * Names the set of options that a member starts with, which depends on its memory. The name is "" for the
 * instances, the name of a pool, or the ordinal of an instance with its own resources. Pool names are never
 * numbers, so the names cannot collide.
 */
export function getOptionSetName(
  spec: Pick<MySQLClusterSpec, "overrides">,
  { group, ordinal }: Pick<DeclaredMember, "group" | "ordinal">,
): string {
  if (group !== INSTANCES_GROUP) return group;
  return findOverride(spec, ordinal)?.resources === undefined ? "" : String(ordinal);
}

/** Adds the cluster-wide labels and annotations to the pods' own, which take precedence. */
function withInheritedMetadata(spec: DefaultedMySQLClusterSpec): DefaultedMySQLClusterSpec {
  const { pod, inheritedMetadata } = spec;
  if (inheritedMetadata === undefined) return spec;
  const labels = { ...inheritedMetadata.labels, ...pod.labels };
  const annotations = { ...inheritedMetadata.annotations, ...pod.annotations };
  return { ...spec, pod: { ...pod, labels, annotations } };
}

function resolvePoolOrWitnessSpec(
  spec: DefaultedMySQLClusterSpec,
  group: PodTemplateGroup,
): DefaultedMySQLClusterSpec {
  if (group === WITNESS_GROUP) {
    const storage = { ...spec.storage, size: getWitnessVolumeSize(spec), extra: [] };
    const resources = resolveWitnessResources(spec);
    return { ...spec, resources, storage, encryption: undefined, pod: { ...spec.pod, ...spec.witness?.pod } };
  }
  const pool = findReadPool(spec, group);
  return {
    ...spec,
    resources: resolveResources(spec, pool),
    storage: { ...spec.storage, ...pool?.storage },
    pod: { ...spec.pod, ...pool?.pod },
  };
}

export function findReadPool(
  spec: DefaultedMySQLClusterSpec,
  name: PodTemplateGroup,
): ReadReplicaPoolSpec | undefined {
  return spec.readReplicas?.find((pool) => pool.name === name);
}

/**
 * Returns how many replicas of a pool may be restarted or evicted at once. One replica always remains, because an
 * autoscaler can shrink the pool to `maxUnavailable`.
 */
export const getPoolMaxUnavailable = ({ instances = 1, maxUnavailable = 1 }: ReadReplicaPoolSpec): number =>
  Math.max(1, Math.min(maxUnavailable, instances - 1));

/** Returns the fields of the spec that restart the group's members when they change. */
export function selectGroupRestartFields(
  spec: DefaultedMySQLClusterSpec,
  group: PodTemplateGroup,
  ordinal?: number,
): Readonly<Record<string, unknown>> {
  return selectPodTemplateFields(resolveGroupSpec(spec, group, ordinal));
}

/** Returns the memory that my.cnf is sized for: the MySQL container's limit, or else its request. */
export function getGroupMemoryBytes(
  spec: DefaultedMySQLClusterSpec,
  group: PodTemplateGroup,
  ordinal?: number,
): number {
  const { limits, requests } = resolveGroupSpec(spec, group, ordinal).resources;
  return parseQuantity(String(limits?.memory ?? requests.memory));
}

/**
 * A pool's requests are merged over those of the instances. Limits are not inherited, because an inherited
 * limit could be below the pool's request.
 */
function resolveResources(
  spec: DefaultedMySQLClusterSpec,
  pool: Pick<ReadReplicaPoolSpec, "resources"> | undefined,
): DefaultedMySQLClusterSpec["resources"] {
  if (pool?.resources === undefined) return spec.resources;
  const { requests, limits } = pool.resources;
  return { requests: { ...spec.resources.requests, ...requests }, ...(limits && { limits }) };
}
