/** Decides which MySQLUsers and MySQLDatabases to apply, and which status the others get. */
import { checkClusterNamespaceAccess } from "../../../api/kinds/allowedNamespaces";
import { getDatabaseName } from "../../../api/kinds/mysqldatabase";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { getClusterNamespace } from "../../../api/kinds/object";
import { formatAdmissionDenial, formatValidationProblem } from "../../../api/kinds/problem";
import { groupByKey } from "../../../utils/groupBy";
import { hasEverHadPrimary } from "../../core/cluster/cluster";
import {
  getAccountResourceKey,
  isUserResource,
  type DatabaseResource,
  type AccountResource,
  type AccountResourceValidators,
  type UserResource,
} from "./resources";
import { buildRejectedOutcome, buildPendingOutcome, type AccountReconcileOutcome } from "./outcome";
import type { UserRejection } from "./restrictions";

export interface ClassifiedAccountResources {
  /** Resources that are not sent to the agent, each with the outcome to report. */
  readonly blocked: readonly (readonly [AccountResource, AccountReconcileOutcome])[];
  /** Resources to create, update or drop in MySQL. */
  readonly toSync: readonly AccountResource[];
  /** The users in `toSync` that admission would reject, by resource key. */
  readonly rejections: ReadonlyMap<string, UserRejection>;
  /** Deleted resources that need no change in MySQL. */
  readonly toRelease: readonly AccountResource[];
}

/** `cluster` is undefined if it does not exist or Porpoise does not manage it. */
export function classifyAccountResources(
  objects: readonly AccountResource[],
  cluster: MySQLCluster | undefined,
  validators: AccountResourceValidators,
): ClassifiedAccountResources {
  const blocked: [AccountResource, AccountReconcileOutcome][] = [];
  const open: AccountResource[] = [];
  const toRelease: AccountResource[] = [];
  const rejections = new Map<string, UserRejection>();
  const byName = groupByMysqlName(objects);
  for (const object of objects) {
    if (object.metadata.deletionTimestamp !== undefined) {
      (canDropFrom(cluster) && !isRetainedOnDeletion(object) ? open : toRelease).push(object);
      continue;
    }
    const sameName = byName.get(getMysqlNameKey(object)) ?? [];
    const otherResources = sameName.slice(0, sameName.indexOf(object));
    const outcome = findBlocker(object, cluster, { validators, otherResources });
    if (outcome && cluster && isUserResource(object)) {
      const namesakes = otherResources.filter(isUserResource);
      const trusting = withTrustedNamespace(cluster, object);
      const lacksOnlyTrust = !findBlocker(object, trusting, { validators, otherResources });
      const hasRejectedHosts = validators.user(object, cluster, []).some(({ path }) => path[1] === "hosts");
      const rejection = { user: object, outcome, namesakes, lacksOnlyTrust, hasRejectedHosts };
      rejections.set(getAccountResourceKey(object), rejection);
      open.push(object);
    } else if (outcome) blocked.push([object, outcome]);
    else open.push(object);
  }
  const { withinLimit, surplus } = applyLimit(open);
  for (const object of surplus)
    blocked.push([
      object,
      rejections.get(getAccountResourceKey(object))?.outcome ?? buildLimitOutcome(object),
    ]);
  return { blocked, toSync: withinLimit, rejections, toRelease };
}

const withTrustedNamespace = (cluster: MySQLCluster, { metadata }: AccountResource): MySQLCluster => ({
  ...cluster,
  spec: { ...cluster.spec, trustedNamespaces: [metadata.namespace ?? ""] },
});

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
  readonly withinLimit: readonly AccountResource[];
  readonly surplus: readonly AccountResource[];
} {
  if (open.length <= MAX_ACCOUNT_RESOURCES) return { withinLimit: open, surplus: [] };
  const staying = open.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const surplus = new Set(
    [...staying]
      .sort((a, b) => rankByNamespace(a) - rankByNamespace(b) || compareByAge(a, b))
      .slice(MAX_ACCOUNT_RESOURCES),
  );
  return { withinLimit: open.filter((one) => !surplus.has(one)), surplus: [...surplus] };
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
  const groups = groupByKey(objects, getMysqlNameKey);
  for (const group of groups.values()) if (group.length > 1) group.sort(compareByAge);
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
    validators,
    otherResources,
  }: { readonly validators: AccountResourceValidators; readonly otherResources: readonly AccountResource[] },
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
    ? validators.user(object, cluster, otherResources as readonly UserResource[])
    : validators.database(object, cluster, otherResources as readonly DatabaseResource[]);
  const denial = formatAdmissionDenial(problems);
  return denial === undefined ? undefined : buildRejectedOutcome(object, denial);
}
