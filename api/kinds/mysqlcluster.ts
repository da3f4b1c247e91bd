/** The MySQLCluster resource. Its types are generated from crds/mysqlcluster.yaml. */
import type { NamespacedMetadata } from "./metadata";
import {
  MySQLClusterDefaults,
  type DefaultedMySQLClusterSpec,
  type MySQLClusterSpec,
  type MySQLClusterStatus,
} from "../generated/mysqlcluster";
import { API_VERSION } from "./names";
import { parseQuantity } from "./quantity";
import { isJsonObject } from "../../utils/isJsonObject";

export type MysqlOptionValue = string | number | boolean;

export type {
  DefaultedMySQLClusterSpec,
  MySQLClusterSpec,
  MySQLClusterStatus,
  MySQLClusterStatusConditionsItem,
  MySQLClusterStatusMembersItem,
} from "../generated/mysqlcluster";

export const MYSQLCLUSTER_KIND = "MySQLCluster";

export type { NamespacedMetadata };

export interface MySQLCluster {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: typeof MYSQLCLUSTER_KIND;
  readonly metadata: NamespacedMetadata;
  /**
   * Always present, because the schema defaults it to {}. In tests and files its fields may be missing their
   * defaults: see `applyClusterDefaults`.
   */
  readonly spec: MySQLClusterSpec;
  readonly status?: MySQLClusterStatus;
}

/**
 * Returns the spec with the schema's defaults, as the API server would store it. Objects at admission already
 * have their defaults, but objects from tests and files do not.
 */
export function applyClusterDefaults(spec: MySQLClusterSpec | undefined): DefaultedMySQLClusterSpec {
  return overlay(MySQLClusterDefaults, applyListItemDefaults(spec ?? {})) as DefaultedMySQLClusterSpec;
}

/**
 * Applies defaults inside list items. The schema cannot do this, because tools that merge manifests compare
 * lists as a whole and would report a permanent difference.
 */
function applyListItemDefaults(spec: MySQLClusterSpec): MySQLClusterSpec {
  const { readReplicas, backup } = spec;
  const stores = backup?.stores?.map((store) =>
    store.s3 ? { ...store, s3: { pathStyle: false, ...store.s3 } } : store,
  );
  return {
    ...spec,
    ...(readReplicas && { readReplicas: readReplicas.map(applyPoolDefaults) }),
    ...(stores && { backup: { ...backup, stores } }),
  };
}

type Pool = NonNullable<MySQLClusterSpec["readReplicas"]>[number];

const applyPoolDefaults = (pool: Pool): Pool => ({
  instances: 1,
  delay: "0s",
  ...pool,
  ...(pool.service && { service: { type: "ClusterIP" as const, ...pool.service } }),
});

/** Deeply merges `overrides` into `defaults`. The defaults contain no maps, so every key is a field. */
function overlay(defaults: object, overrides: object): object {
  const merged: Record<string, unknown> = { ...defaults };
  for (const [field, value] of Object.entries(overrides) as [string, unknown][]) {
    const below = merged[field];
    if (value === undefined || value === null) continue;
    merged[field] = isJsonObject(below) && isJsonObject(value) ? overlay(below, value) : value;
  }
  return merged;
}

/** Returns the lowest ordinals that are not in `skipOrdinals`, one for each instance. */
export function listInstanceOrdinals({
  instances,
  skipOrdinals = [],
}: Pick<DefaultedMySQLClusterSpec, "instances" | "skipOrdinals">): number[] {
  const all = Array.from({ length: instances + skipOrdinals.length }, (_, ordinal) => ordinal);
  return all.filter((ordinal) => !skipOrdinals.includes(ordinal)).slice(0, instances);
}

/** Names of the instances, by ordinal: "shop-0", "shop-1", … */
export function listInstanceNames(cluster: MySQLCluster): string[] {
  const ordinals = listInstanceOrdinals(applyClusterDefaults(cluster.spec));
  return ordinals.map((ordinal) => `${cluster.metadata.name}-${ordinal}`);
}

/** Memory of each MySQL container as a quantity: the limit, else the request (which has a default). */
export function getMysqlMemory(cluster: MySQLCluster): string {
  const { limits, requests } = applyClusterDefaults(cluster.spec).resources;
  return String(limits?.memory ?? requests.memory);
}

/** Returns the memory on which the defaults and percentages in my.cnf are based. */
export const getMysqlMemoryBytes = (cluster: MySQLCluster): number => parseQuantity(getMysqlMemory(cluster));
