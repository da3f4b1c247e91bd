/** Determines where a new cluster's initial data comes from. Pure. */
import { ANNOTATION } from "./labels";
import type { MySQLCluster, MySQLClusterSpec } from "./mysqlcluster";
import { replicatesFromExternalServer, type ReplicationSourceSpec } from "./externalSource";
import { usesEphemeralStorage } from "./ephemeralStorage";

type Spec = Pick<MySQLClusterSpec, "bootstrap" | "storage" | "replicaOf">;

/**
 * Returns true if a Job must create the initial data, because an empty server does not satisfy
 * `bootstrap.init`.
 */
export function bootstrapsWithSql({ bootstrap }: Pick<Spec, "bootstrap">): boolean {
  const { charset, collation, sqlFrom = [] } = bootstrap?.init ?? {};
  return charset !== undefined || collation !== undefined || sqlFrom.length > 0;
}

/** Returns true if the initial data is copied from a server that Porpoise does not manage. */
export const bootstrapsFromExternalServer = (spec: Spec): boolean =>
  replicatesFromExternalServer(spec) || spec.bootstrap?.clone?.endpoints !== undefined;

/** Returns the block that describes the external server, if the initial data comes from one. */
export function getExternalSourceSpec(spec: Spec): ReplicationSourceSpec | undefined {
  if (!bootstrapsFromExternalServer(spec)) return undefined;
  return replicatesFromExternalServer(spec) ? spec.replicaOf : spec.bootstrap?.clone;
}

/** Returns true if the cluster only checks an external server, and so runs no instances. */
export const isMigrationCheck = ({ metadata, spec }: Pick<MySQLCluster, "metadata" | "spec">): boolean =>
  getExternalSourceSpec(spec)?.checkOnly === true &&
  spec.bootstrap?.restore === undefined &&
  spec.storage?.dataSource === undefined &&
  metadata.annotations?.[ANNOTATION.initialised] !== "true";

/**
 * Returns true if the initial data is cloned from another cluster, which is the default for a replica
 * cluster. A replica cluster without persistent volumes starts empty instead, and replays all of the source's
 * binary logs.
 */
export function bootstrapsFromCluster(spec: Spec): boolean {
  const { bootstrap, replicaOf, storage } = spec;
  if (bootstrap?.clone?.cluster !== undefined) return true;
  const hasOtherSource = bootstrap?.restore !== undefined || storage?.dataSource !== undefined;
  return (
    replicaOf !== undefined &&
    !replicatesFromExternalServer(spec) &&
    !hasOtherSource &&
    !usesEphemeralStorage(spec)
  );
}

/** Returns true if the first instance bootstraps the cluster from data that is already on its volume. */
export const bootstrapsWithData = (spec: Spec): boolean =>
  spec.bootstrap?.restore !== undefined ||
  spec.storage?.dataSource !== undefined ||
  bootstrapsWithSql(spec) ||
  bootstrapsFromExternalServer(spec) ||
  bootstrapsFromCluster(spec);
