/**
 * Limits what objects in an allowed namespace may do in a cluster (docs/security.md, Cross-namespace access).
 * They may not expose, take over or replace anything that is not theirs, unless the cluster trusts their
 * namespace. Pure.
 */
import { accessDenial, type Action } from "../kinds/access";
import type { Admitting } from "../kinds/allowedNamespaces";
import type { MySQLCluster } from "../kinds/mysqlcluster";
import type { MySQLDatabase } from "../kinds/mysqldatabase";
import type { MySQLOperation } from "../kinds/mysqloperation";
import type { MySQLUser, MySQLUserSpec } from "../kinds/mysqluser";
import { clusterNamespaceOf, type ApiObject, type ClusterRef } from "../kinds/object";
import { movesIn } from "../kinds/outside";
import { refuse, type Path, type Problem } from "../kinds/problem";
import { OF_ACCOUNTS, reaches, SERVER } from "./scopes";

/** An action that an object asks for, and the field that asks for it. */
export interface Favour {
  readonly action: Action;
  readonly path: Path;
  readonly got: unknown;
  /** The complete request, if `got` shows only part of it. */
  readonly whole?: unknown;
  /** An alternative that needs no trust, such as "Limit the scope to application databases". */
  readonly instead: string;
}

type AboutCluster = ApiObject<string, ClusterRef>;

interface GuestFacts {
  /** Null if the cluster does not exist, undefined if it could not be read. */
  readonly cluster: Admitting | null | undefined;
  /** The object's previous requests, which are not checked again. */
  readonly had?: readonly Favour[];
  /** For a new object, the controller repeats the check once the cluster is known. */
  readonly isNew: boolean;
}

/** Returns an error for each request that the object's namespace may not make. */
export function tooMuch(object: AboutCluster, asked: readonly Favour[], known: GuestFacts): Problem[] {
  const { cluster, had = [], isNew } = known;
  const own = object.metadata.namespace;
  const namespace = clusterNamespaceOf(object);
  if (namespace === own || (!cluster && isNew)) return [];
  const before = new Set(had.map(keyOf));
  const name = `${namespace}/${object.spec.cluster}`;
  return asked
    .filter((one) => !before.has(keyOf(one)))
    .filter(({ action }) => !cluster || accessDenial(object, action, cluster) !== undefined)
    .map(({ path, got, instead }) =>
      refuse(path, "requires a namespace that the cluster trusts", {
        got,
        remedy: `${instead}, or add ${own} to trustedNamespaces of ${name}.`,
      }),
    );
}

/** The key ignores list positions. */
const keyOf = ({ path, got, whole = got }: Favour): string =>
  JSON.stringify([path.filter((part) => typeof part === "string"), whole]);

// The following functions list the privileged requests of each kind.

type Grant = NonNullable<MySQLUserSpec["grants"]>[number];

export const favoursOfUser = ({ spec }: MySQLUser): Favour[] => [
  ...(spec.grants ?? []).flatMap((grant, i) =>
    isOrdinary(grant)
      ? []
      : [
          {
            action: "grantOnServer" as const,
            path: ["spec", "grants", i, "scope"],
            got: grant.scope,
            whole: [grant.scope, grant.preset, namesOf(grant).sort(), grant.grantOption === true],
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
  ...adoption(spec.adopt),
];

export const favoursOfDatabase = ({ spec }: MySQLDatabase): Favour[] => adoption(spec.adopt);

/** A restore replaces data regardless of who wrote it. */
export const favoursOfRestore = ({ spec }: AboutCluster): Favour[] => [
  {
    action: "restore",
    path: ["spec", "clusterNamespace"],
    got: spec.clusterNamespace,
    instead: "Create the restore in the cluster's namespace",
  },
];

/** Returns the errors for an operation whose namespace is allowed but may not be trusted. */
export function operationDenials(operation: MySQLOperation, cluster: MySQLCluster): Problem[] {
  const { type, upgrade, failover, rebuild, promote } = operation.spec;
  const isCheck = type === "promote" && promote?.checkOnly === true && movesIn(cluster.spec);
  const instead = "Create it in the cluster's namespace";
  const fields: Favour[] = [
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
  const asked = fields.filter(({ got }) => got !== undefined && got !== false);
  return tooMuch(operation, asked, { cluster, isNew: true });
}

const adoption = (adopt = false): Favour[] =>
  adopt ? [{ action: "adopt", path: ["spec", "adopt"], got: true, instead: "Remove it" }] : [];

/** The privileges of an exporter (the monitor preset). */
const STATE = /^(USAGE|PROCESS|REPLICATION CLIENT|SHOW DATABASES)$/;
const READING = /^(USAGE|SELECT|SHOW VIEW|EXECUTE)$/;
/** Anyone who can write to these databases can make administrators run their views and routines. */
const DIAGNOSIS = ["sys", "performance_schema"];

const namesOf = ({ privileges = [] }: Grant): string[] =>
  privileges.map((name) =>
    name
      .trim()
      .toUpperCase()
      .replace(/[\s_]+/g, " "),
  );

/** Returns true for a grant on application databases, or one that gives no more than an exporter has. */
function isOrdinary(grant: Grant): boolean {
  const { scope, preset } = grant;
  const are = (allowed: RegExp): boolean =>
    preset === undefined && namesOf(grant).every((name) => allowed.test(name));
  if (scope === SERVER) return preset === "monitor" || are(STATE);
  // Reading the account tables reveals password hashes.
  if (OF_ACCOUNTS.some((name) => reaches(scope, name))) return false;
  return !DIAGNOSIS.some((name) => reaches(scope, name)) || preset === "readOnly" || are(READING);
}
