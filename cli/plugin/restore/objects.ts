/** Builds the resource for a restore, either a MySQLRestore or a new cluster, and reports its progress. */
import { isDeepStrictEqual } from "node:util";
import { MySQLClusterDefaults } from "../../../api/generated/mysqlcluster";
import { MYSQLCLUSTER_KIND, type MySQLCluster, type MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import { stamp } from "../acts/names";
import { bad, goesOn, good, said, type Progress } from "../acts/progress";
import type { Target } from "./backups";

export interface Origin {
  readonly backup: string;
  readonly to: Target;
}

const originOf = ({ backup, to }: Origin) => ({ backup, ...(to && { to }) });

/** Restores into the existing cluster. An empty `databases` list restores all databases. */
export function restoreOf(
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
  { databases, ...origin }: Origin & { readonly databases: readonly string[] },
  nowMs: number,
): MySQLRestore {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLRESTORE_KIND,
    metadata: { name: `${name}-${stamp(nowMs)}`, namespace },
    spec: {
      cluster: name,
      confirm: name,
      ...originOf(origin),
      ...(databases.length > 0 && { databases }),
    },
  };
}

/**
 * The fields needed to run the restored data like the original. Services and their addresses stay with the
 * original cluster.
 */
const COPIED = [
  ...["version", "image", "imagePullPolicy", "imagePullSecrets", "instances", "witness", "resources"],
  ...["storage", "config", "pod", "tls", "encryption", "backup", "networkPolicy"],
] as readonly (keyof MySQLClusterSpec)[];

/** Builds a new cluster with the source's settings, bootstrapped from its backup. */
export function restoredCluster(source: MySQLCluster, name: string, origin: Origin): MySQLCluster {
  const spec = Object.fromEntries(
    COPIED.flatMap((field) => {
      const own = written(source.spec[field], (MySQLClusterDefaults as MySQLClusterSpec)[field]);
      return own === undefined ? [] : [[field, own]];
    }),
  );
  return {
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    metadata: { name, namespace: source.metadata.namespace },
    spec: { ...spec, bootstrap: { restore: originOf(origin) } },
  };
}

/** Removes the default values that the API server filled in. */
function written(value: unknown, standard: unknown): unknown {
  if (isDeepStrictEqual(value, standard)) return undefined;
  if (!isFields(value) || !isFields(standard)) return value;
  const own = Object.entries(value)
    .map(([field, one]) => [field, written(one, standard[field])] as const)
    .filter(([, one]) => one !== undefined);
  return own.length === 0 ? undefined : Object.fromEntries(own);
}

const isFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Reports success once the restored data is available for checking. */
export function restoreProgress({ spec, status = {} }: MySQLRestore): Progress {
  const { phase = "Pending", restoredTo = "the backup" } = status;
  if (phase === "Failed") return bad(said(status, "Failed") ?? "the restore failed");
  if (phase !== "AwaitingConclusion") return goesOn(phase, said(status, "Complete"));
  return good(
    `Restored ${spec.databases?.join(", ") ?? "all databases"} of cluster ${spec.cluster} to ${restoredTo}`,
  );
}

/** Reports the progress of accepting or reverting a restore. */
export function conclusionProgress({ status = {} }: MySQLRestore): Progress {
  const { phase = "" } = status;
  if (phase === "Failed")
    return bad(said(status, "Failed") ?? "the restore could not be accepted or reverted");
  if (phase === "Accepted") return good("Restore accepted: the previous data was deleted");
  if (phase === "Reverted") return good("Restore reverted: the previous data is in use again");
  return goesOn("Concluding", said(status, "Complete"));
}
