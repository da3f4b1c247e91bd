/** Decides which MySQLUsers and MySQLDatabases to apply, and which status the others get. */
import { notAdmitted } from "../../api/kinds/allowedNamespaces";
import { databaseName } from "../../api/kinds/mysqldatabase";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { accountName } from "../../api/kinds/mysqluser";
import { clusterNamespaceOf } from "../../api/kinds/object";
import { formatDenial, formatProblem } from "../../api/kinds/problem";
import { hadPrimary } from "../cluster/cluster";
import { isUser, type Database, type Declared, type DeclaredRules, type User } from "./kind";
import { refused, waiting, type Outcome } from "./outcome";

export interface Judged {
  /** Blocked or rejected resources, each with the outcome to report. */
  readonly told: readonly (readonly [Declared, Outcome])[];
  /** Resources to create, update or drop in MySQL. */
  readonly open: readonly Declared[];
  /** Deleted resources that need no change in MySQL. */
  readonly done: readonly Declared[];
}

/** `cluster` is undefined if it does not exist or Porpoise does not manage it. */
export function judge(
  objects: readonly Declared[],
  cluster: MySQLCluster | undefined,
  rules: DeclaredRules,
): Judged {
  const told: [Declared, Outcome][] = [];
  const open: Declared[] = [];
  const done: Declared[] = [];
  const byName = groupedByName(objects);
  for (const object of objects) {
    const isDeleted = object.metadata.deletionTimestamp !== undefined;
    if (isDeleted) (wasServed(cluster) && !stays(object) ? open : done).push(object);
    else {
      const namesakes = byName.get(nameOf(object)) ?? [];
      const others = namesakes.slice(0, namesakes.indexOf(object));
      const outcome = whyNot(object, cluster, { rules, others });
      if (outcome) told.push([object, outcome]);
      else open.push(object);
    }
  }
  const { kept, surplus } = withinLimit(open);
  return {
    told: [...told, ...surplus.map((object) => [object, tooMany(object)] as const)],
    open: kept,
    done,
  };
}

/**
 * The limit per cluster. An agent has 96 MB of memory for all its work and must stay responsive to remain
 * leader.
 */
export const MOST = 5_000;

/**
 * Resources in the cluster's own namespace take priority, then older ones. Deleted resources do not count,
 * because they must still be dropped.
 */
function withinLimit(open: readonly Declared[]): {
  readonly kept: readonly Declared[];
  readonly surplus: readonly Declared[];
} {
  if (open.length <= MOST) return { kept: open, surplus: [] };
  const staying = open.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const surplus = new Set([...staying].sort((a, b) => isGuest(a) - isGuest(b) || byAge(a, b)).slice(MOST));
  return { kept: open.filter((one) => !surplus.has(one)), surplus: [...surplus] };
}

const isGuest = (object: Declared): number =>
  Number(clusterNamespaceOf(object) !== object.metadata.namespace);

const tooMany = (object: Declared): Outcome =>
  refused(
    object,
    `Cluster ${object.spec.cluster} has reached its limit of ${MOST} MySQLUsers and MySQLDatabases. Delete some of them, or use another cluster.`,
  );

/** By default, accounts are dropped and databases are retained. */
export const stays = (object: Declared): boolean =>
  (object.spec.deletionPolicy ?? (isUser(object) ? "delete" : "retain")) === "retain";

/**
 * A cluster that never had a primary has nothing to drop. A cluster that is being deleted either deletes or
 * retains all of its data.
 */
const wasServed = (cluster: MySQLCluster | undefined): boolean =>
  cluster !== undefined && cluster.metadata.deletionTimestamp === undefined && hadPrimary(cluster);

const nameOf = (object: Declared): string =>
  `${object.kind} ${isUser(object) ? accountName(object) : databaseName(object)}`;

/** The resource that owns the name is first in each group. */
function groupedByName(objects: readonly Declared[]): ReadonlyMap<string, readonly Declared[]> {
  const groups = new Map<string, Declared[]>();
  for (const object of objects) {
    const own = groups.get(nameOf(object)) ?? [];
    groups.set(nameOf(object), own);
    own.push(object);
  }
  for (const own of groups.values()) if (own.length > 1) own.sort(byAge);
  return groups;
}

/**
 * Two resources that passed admission concurrently may have the same timestamp. The one that is already Ready
 * then comes first, otherwise the one seen first. The order must never flip: MySQL records the first as the
 * owner, so both would be rejected.
 */
function byAge(a: Declared, b: Declared): number {
  const [made, otherMade] = [a, b].map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? "") || 0);
  return (made ?? 0) - (otherMade ?? 0) || Number(isThere(b)) - Number(isThere(a));
}

const isThere = ({ status }: Declared): boolean => status?.phase === "Ready";

function whyNot(
  object: Declared,
  cluster: MySQLCluster | undefined,
  { rules, others }: { readonly rules: DeclaredRules; readonly others: readonly Declared[] },
): Outcome | undefined {
  const { cluster: name } = object.spec;
  if (cluster === undefined)
    return waiting(object, "ClusterMissing", `Waiting for cluster ${name}, which does not exist.`);
  const foreign = notAdmitted(object, cluster);
  if (foreign) return waiting(object, "NotAdmitted", formatProblem(foreign));
  const problems = isUser(object)
    ? rules.user(object, cluster, others as readonly User[])
    : rules.database(object, cluster, others as readonly Database[]);
  const denial = formatDenial(problems);
  return denial === undefined ? undefined : refused(object, denial);
}
