/**
 * Limits what objects in an allowed namespace may do in a cluster (docs/security.md, Cross-namespace access).
 * They may not expose, take over or replace anything that is not theirs, unless the cluster trusts their
 * namespace. Pure.
 */
import { findAccessDenial, type CrossNamespaceAction } from "../kinds/access";
import type { NamespaceRestrictedObject } from "../kinds/allowedNamespaces";
import type { MySQLCluster } from "../kinds/mysqlcluster";
import type { MySQLDatabase } from "../kinds/mysqldatabase";
import type { MySQLOperation } from "../kinds/mysqloperation";
import type { MySQLUser, MySQLUserSpec } from "../kinds/mysqluser";
import { getClusterNamespace, type PorpoiseResource, type ClusterRef } from "../kinds/object";
import { replicatesFromExternalServer } from "../kinds/externalSource";
import { rejectField, type FieldPath, type ValidationProblem } from "../kinds/problem";
import { ACCOUNT_DATABASES, scopeTouchesDatabase, GLOBAL_SCOPE } from "./scopes";

/** An action that an object asks for, and the field that asks for it. */
export interface PrivilegedRequest {
  readonly action: CrossNamespaceAction;
  readonly path: FieldPath;
  readonly got: unknown;
  /** The complete request, if `got` shows only part of it. */
  readonly whole?: unknown;
  /** An alternative that needs no trust, such as "Limit the scope to application databases". */
  readonly instead: string;
}

type ClusterDependent = PorpoiseResource<string, ClusterRef>;

interface AccessContext {
  /** Null if the cluster does not exist, undefined if it could not be read. */
  readonly cluster: NamespaceRestrictedObject | null | undefined;
  /** The object's previous requests, which are not checked again. */
  readonly had?: readonly PrivilegedRequest[];
  /** For a new object, the controller repeats the check once the cluster is known. */
  readonly isNew: boolean;
}

/** Returns an error for each request that the object's namespace may not make. */
export function checkCrossNamespaceRequests(
  object: ClusterDependent,
  requests: readonly PrivilegedRequest[],
  context: AccessContext,
): ValidationProblem[] {
  const { cluster, had = [], isNew } = context;
  const ownNamespace = object.metadata.namespace;
  const namespace = getClusterNamespace(object);
  if (namespace === ownNamespace || (!cluster && isNew)) return [];
  const before = new Set(had.map(buildRequestKey));
  const name = `${namespace}/${object.spec.cluster}`;
  return requests
    .filter((one) => !before.has(buildRequestKey(one)))
    .filter(({ action }) => !cluster || findAccessDenial(object, action, cluster) !== undefined)
    .map(({ path, got, instead }) =>
      rejectField(path, "requires a namespace that the cluster trusts", {
        got,
        remedy: `${instead}, or add ${ownNamespace} to trustedNamespaces of ${name}.`,
      }),
    );
}

/** The key ignores list positions. */
const buildRequestKey = ({ path, got, whole = got }: PrivilegedRequest): string =>
  JSON.stringify([path.filter((part) => typeof part === "string"), whole]);

// The following functions list the privileged requests of each kind.

type Grant = NonNullable<MySQLUserSpec["grants"]>[number];

export const listPrivilegedUserRequests = ({ spec }: MySQLUser): PrivilegedRequest[] => [
  ...(spec.grants ?? []).flatMap((grant, i) =>
    isUnprivilegedGrant(grant)
      ? []
      : [
          {
            action: "grantOnServer" as const,
            path: ["spec", "grants", i, "scope"],
            got: grant.scope,
            whole: [grant.scope, grant.preset, normalisePrivileges(grant).sort(), grant.grantOption === true],
            instead: "Limit the scope to application databases",
          },
        ],
  ),
  ...(spec.roles ?? []).map((got, i) => ({
    action: "grantRole" as const,
    path: ["spec", "roles", i],
    got,
    instead: "List the role's privileges in spec.grants",
  })),
  ...listAdoptionRequests(spec.adopt),
];

export const listPrivilegedDatabaseRequests = ({ spec }: MySQLDatabase): PrivilegedRequest[] =>
  listAdoptionRequests(spec.adopt);

/** A restore replaces data regardless of who wrote it. */
export const listPrivilegedRestoreRequests = ({ spec }: ClusterDependent): PrivilegedRequest[] => [
  {
    action: "restore",
    path: ["spec", "clusterNamespace"],
    got: spec.clusterNamespace,
    instead: "Create the restore in the cluster's namespace",
  },
];

/** Returns the errors for an operation whose namespace is allowed but may not be trusted. */
export function checkCrossNamespaceOperation(
  operation: MySQLOperation,
  cluster: MySQLCluster,
): ValidationProblem[] {
  const { type, upgrade, failover, rebuild, promote } = operation.spec;
  const isCheck =
    type === "promote" && promote?.checkOnly === true && replicatesFromExternalServer(cluster.spec);
  const instead = "Create it in the cluster's namespace";
  const fields: PrivilegedRequest[] = [
    { action: isCheck ? "checkPromotion" : `operation:${type}`, path: ["spec", "type"], got: type, instead },
    { action: "chooseImage", path: ["spec", "upgrade", "image"], got: upgrade?.image, instead },
    {
      action: "acceptDataLoss",
      path: ["spec", "failover", "acceptDataLoss"],
      got: failover?.acceptDataLoss,
      instead,
    },
    { action: "acceptDataLoss", path: ["spec", "rebuild", "acceptLoss"], got: rebuild?.acceptLoss, instead },
    {
      action: "acceptDataLoss",
      path: ["spec", "promote", "acceptDataLoss"],
      got: promote?.acceptDataLoss,
      instead,
    },
  ];
  const requests = fields.filter(({ got }) => got !== undefined && got !== false);
  return checkCrossNamespaceRequests(operation, requests, { cluster, isNew: true });
}

const listAdoptionRequests = (adopt = false): PrivilegedRequest[] =>
  adopt ? [{ action: "adopt", path: ["spec", "adopt"], got: true, instead: "Remove it" }] : [];

/** The privileges of an exporter (the monitor preset). */
const MONITORING_PRIVILEGES = /^(USAGE|PROCESS|REPLICATION CLIENT|SHOW DATABASES)$/;
const READ_PRIVILEGES = /^(USAGE|SELECT|SHOW VIEW|EXECUTE)$/;
/** Anyone who can write to these databases can make administrators run their views and routines. */
const DIAGNOSTIC_DATABASES = ["sys", "performance_schema"];

const normalisePrivileges = ({ privileges = [] }: Grant): string[] =>
  privileges.map((name) =>
    name
      .trim()
      .toUpperCase()
      .replace(/[\s_]+/g, " "),
  );

/** Returns true for a grant on application databases, or one that gives no more than an exporter has. */
function isUnprivilegedGrant(grant: Grant): boolean {
  const { scope, preset } = grant;
  const hasOnly = (allowed: RegExp): boolean =>
    preset === undefined && normalisePrivileges(grant).every((name) => allowed.test(name));
  if (scope === GLOBAL_SCOPE) return preset === "monitor" || hasOnly(MONITORING_PRIVILEGES);
  // Reading the account tables reveals password hashes.
  if (ACCOUNT_DATABASES.some((name) => scopeTouchesDatabase(scope, name))) return false;
  return (
    !DIAGNOSTIC_DATABASES.some((name) => scopeTouchesDatabase(scope, name)) ||
    preset === "readOnly" ||
    hasOnly(READ_PRIVILEGES)
  );
}
