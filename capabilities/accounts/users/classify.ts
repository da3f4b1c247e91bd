/** Decides which MySQLUsers and MySQLDatabases to apply, and which status the others get. */
import { checkClusterNamespaceAccess } from "../../../api/kinds/allowedNamespaces";
import { getDatabaseName } from "../../../api/kinds/mysqldatabase";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { getClusterNamespace } from "../../../api/kinds/object";
import { formatAdmissionDenial, formatValidationProblem } from "../../../api/kinds/problem";
import { hasEverHadPrimary } from "../../core/cluster/cluster";
import {
  isUserResource,
  type DatabaseResource,
  type AccountResource,
  type AccountResourceValidators,
  type UserResource,
} from "./resources";
import { buildRejectedOutcome, buildPendingOutcome, type AccountReconcileOutcome } from "./outcome";

export interface ClassifiedAccountResources {
  /** Blocked or rejected resources, each with the outcome to report. */
  readonly told: readonly (readonly [AccountResource, AccountReconcileOutcome])[];
  /** Resources to create, update or drop in MySQL. */
  readonly open: readonly AccountResource[];
  /** Deleted resources that need no change in MySQL. */
  readonly done: readonly AccountResource[];
}

/** `cluster` is undefined if it does not exist or Porpoise does not manage it. */
export function classifyAccountResources(
  objects: readonly AccountResource[],
  cluster: MySQLCluster | undefined,
  rules: AccountResourceValidators,
): ClassifiedAccountResources {
  const blocked: [AccountResource, AccountReconcileOutcome][] = [];
  const open: AccountResource[] = [];
  const done: AccountResource[] = [];
  const byName = groupByMysqlName(objects);
  for (const object of objects) {
    const isDeleted = object.metadata.deletionTimestamp !== undefined;
    if (isDeleted) (canDropFrom(cluster) && !isRetainedOnDeletion(object) ? open : done).push(object);
    else {
      const namesakes = byName.get(getMysqlNameKey(object)) ?? [];
      const others = namesakes.slice(0, namesakes.indexOf(object));
      const outcome = findBlocker(object, cluster, { rules, others });
      if (outcome) blocked.push([object, outcome]);
      else open.push(object);
    }
  }
  const { kept, surplus } = applyLimit(open);
  return {
    told: [...blocked, ...surplus.map((object) => [object, buildLimitOutcome(object)] as const)],
    open: kept,
    done,
  };
}

/**
 * The limit per cluster. An agent has 96 MB of memory for all its work and must stay responsive to remain
 * leader.
 */
export const MAX_ACCOUNT_RESOURCES = 5_000;

/**
 * Resources in the cluster's own namespace take priority, then older ones. Deleted resources do not count,
 * because they must still be dropped.
 */
function applyLimit(open: readonly AccountResource[]): {
  readonly kept: readonly AccountResource[];
  readonly surplus: readonly AccountResource[];
} {
  if (open.length <= MAX_ACCOUNT_RESOURCES) return { kept: open, surplus: [] };
  const staying = open.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const surplus = new Set(
    [...staying]
      .sort((a, b) => rankByNamespace(a) - rankByNamespace(b) || compareByAge(a, b))
      .slice(MAX_ACCOUNT_RESOURCES),
  );
  return { kept: open.filter((one) => !surplus.has(one)), surplus: [...surplus] };
}

const rankByNamespace = (object: AccountResource): number =>
  Number(getClusterNamespace(object) !== object.metadata.namespace);

const buildLimitOutcome = (object: AccountResource): AccountReconcileOutcome =>
  buildRejectedOutcome(
    object,
    `Cluster ${object.spec.cluster} has reached its limit of ${MAX_ACCOUNT_RESOURCES} MySQLUsers and MySQLDatabases. Delete some of them, or use another cluster.`,
  );

/** By default, accounts are dropped and databases are retained. */
export const isRetainedOnDeletion = (object: AccountResource): boolean =>
  (object.spec.deletionPolicy ?? (isUserResource(object) ? "delete" : "retain")) === "retain";

/**
 * A cluster that never had a primary has nothing to drop. A cluster that is being deleted either deletes or
 * retains all of its data.
 */
const canDropFrom = (cluster: MySQLCluster | undefined): boolean =>
  cluster !== undefined && cluster.metadata.deletionTimestamp === undefined && hasEverHadPrimary(cluster);

const getMysqlNameKey = (object: AccountResource): string =>
  `${object.kind} ${isUserResource(object) ? getAccountName(object) : getDatabaseName(object)}`;

/** The resource that owns the name is first in each group. */
function groupByMysqlName(
  objects: readonly AccountResource[],
): ReadonlyMap<string, readonly AccountResource[]> {
  const groups = new Map<string, AccountResource[]>();
  for (const object of objects) {
    const own = groups.get(getMysqlNameKey(object)) ?? [];
    groups.set(getMysqlNameKey(object), own);
    own.push(object);
  }
  for (const own of groups.values()) if (own.length > 1) own.sort(compareByAge);
  return groups;
}

/**
 * Two resources that passed admission concurrently may have the same timestamp. The one that is already Ready
 * then comes first, otherwise the one seen first. The order must never flip: MySQL records the first as the
 * owner, so both would be rejected.
 */
function compareByAge(a: AccountResource, b: AccountResource): number {
  const [createdMs, otherCreatedMs] = [a, b].map(
    ({ metadata }) => Date.parse(metadata.creationTimestamp ?? "") || 0,
  );
  return (createdMs ?? 0) - (otherCreatedMs ?? 0) || Number(isReady(b)) - Number(isReady(a));
}

const isReady = ({ status }: AccountResource): boolean => status?.phase === "Ready";

function findBlocker(
  object: AccountResource,
  cluster: MySQLCluster | undefined,
  {
    rules,
    others,
  }: { readonly rules: AccountResourceValidators; readonly others: readonly AccountResource[] },
): AccountReconcileOutcome | undefined {
  const { cluster: name } = object.spec;
  if (cluster === undefined)
    return buildPendingOutcome(
      object,
      "ClusterMissing",
      `Waiting for cluster ${name}, which does not exist.`,
    );
  const foreign = checkClusterNamespaceAccess(object, cluster);
  if (foreign) return buildPendingOutcome(object, "NotAdmitted", formatValidationProblem(foreign));
  const problems = isUserResource(object)
    ? rules.user(object, cluster, others as readonly UserResource[])
    : rules.database(object, cluster, others as readonly DatabaseResource[]);
  const denial = formatAdmissionDenial(problems);
  return denial === undefined ? undefined : buildRejectedOutcome(object, denial);
}
