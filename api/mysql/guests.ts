/**
 * What objects of other namespaces may do in a cluster that admits them (docs/security.md, Cross-namespace access):
 * nothing that opens, takes over or replaces what is not theirs, unless the cluster trusts their namespace.
 * Pure.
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
  /** All that is asked for, where `got` is a part of it. */
  readonly whole?: unknown;
  /** What else would do: "Name databases of applications". */
  readonly instead: string;
}

type AboutCluster = ApiObject<string, ClusterRef>;

interface GuestFacts {
  /** null = there is none, undefined = nobody could tell. */
  readonly cluster: Admitting | null | undefined;
  /** What the object had is not asked about again. */
  readonly had?: readonly Favour[];
  /** Of a new object the controller asks again, when the cluster is known. */
  readonly isNew: boolean;
}

/** What is too much for the object's namespace. */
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
      refuse(path, "not for other namespaces", {
        got,
        remedy: `${instead}, or add ${own} to trustedNamespaces of ${name}.`,
      }),
    );
}

/** Wherever it stands in a list. */
const keyOf = ({ path, got, whole = got }: Favour): string =>
  JSON.stringify([path.filter((part) => typeof part === "string"), whole]);

// ------------------------------------------------------------ what is one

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
            instead: "Name databases of applications",
          },
        ],
  ),
  ...(spec.roles ?? []).map((got, i) => ({
    action: "grantRole" as const,
    path: ["spec", "roles", i],
    got,
    instead: "Write its grants here",
  })),
  ...adoption(spec.adopt),
];

export const favoursOfDatabase = ({ spec }: MySQLDatabase): Favour[] => adoption(spec.adopt);

/** It replaces data, whoever wrote them. */
export const favoursOfRestore = ({ spec }: AboutCluster): Favour[] => [
  {
    action: "restore",
    path: ["spec", "clusterNamespace"],
    got: spec.clusterNamespace,
    instead: "Make it there",
  },
];

/** What a cluster that admits the operation's namespace still refuses it. */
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

/** What exporters read (preset monitor). */
const STATE = /^(USAGE|PROCESS|REPLICATION CLIENT|SHOW DATABASES)$/;
const READING = /^(USAGE|SELECT|SHOW VIEW|EXECUTE)$/;
/** Who writes in these has his views and routines run by administrators. */
const DIAGNOSIS = ["sys", "performance_schema"];

const namesOf = ({ privileges = [] }: Grant): string[] =>
  privileges.map((name) =>
    name
      .trim()
      .toUpperCase()
      .replace(/[\s_]+/g, " "),
  );

/** On databases of applications, or no more than exporters have. */
function isOrdinary(grant: Grant): boolean {
  const { scope, preset } = grant;
  const are = (allowed: RegExp): boolean =>
    preset === undefined && namesOf(grant).every((name) => allowed.test(name));
  if (scope === SERVER) return preset === "monitor" || are(STATE);
  // Who reads accounts has their hashes.
  if (OF_ACCOUNTS.some((name) => reaches(scope, name))) return false;
  return !DIAGNOSIS.some((name) => reaches(scope, name)) || preset === "readOnly" || are(READING);
}
