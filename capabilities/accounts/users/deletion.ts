/** Releases deleted MySQLUsers and MySQLDatabases, and records what remains to be done in MySQL. */
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { recordKubeEvents } from "../../../lib/kube/events";
import type { ControllerLogger } from "../../../lib/kube/log";
import { KubeError, type KubeClient } from "../../../lib/kube/port";
import { getErrorMessage } from "../../../utils/errorMessage";
import { emitRecordEvent, removeRecordFinalizer } from "../../core/records/store";
import type { AccountBatchRunner } from "./batchRunner";
import { getClientCertificateSecretName } from "./clientCertificate";
import { buildDesiredUser } from "./desiredAccounts";
import { trustsNamespace } from "./counterparts";
import { deleteUserSecret, orphanUserSecret } from "./managedSecrets";
import {
  clearPendingAccountDrops,
  findResolvedAccountDrops,
  getClusterName,
  needsDeferredAccountDrop,
  recordPendingAccountDrops,
} from "./pendingDrops";
import { findResolvedAccountLocks, updatePendingAccountLocks } from "./pendingLocks";
import type { ClusterAccountContext } from "./clusterContext";
import {
  formatAccountOwner,
  isLockedOnDeletion,
  isUserResource,
  keepsCredentials,
  type AccountResource,
  type UserResource,
} from "./resources";
import { getConnectionSecretName } from "./secrets";

export interface DeletionDependencies {
  readonly kube: KubeClient;
  readonly log?: ControllerLogger;
}

/** Ignores the error if the object was changed or deleted, because the watch will trigger another reconcile. */
export function ignoreStaleWrite(error: unknown): undefined {
  if (!(error instanceof KubeError) || ![404, 409].includes(error.status)) throw error;
  return undefined;
}

/** The Secrets of a dropped account are not left to the garbage collector, which a new namesake could outrun. */
export async function releaseResource(
  { kube }: DeletionDependencies,
  object: AccountResource,
): Promise<void> {
  if (isUserResource(object)) {
    const release = keepsCredentials(object) ? orphanUserSecret : deleteUserSecret;
    for (const secret of [getConnectionSecretName(object), getClientCertificateSecretName(object)])
      await release(kube, object, secret);
  }
  await removeRecordFinalizer(kube, object).catch(ignoreStaleWrite);
}

/** Releases the resources of a cluster that is gone or has no data, and those that change nothing in MySQL. */
export async function releaseWithoutMysql(
  dependencies: DeletionDependencies,
  runner: AccountBatchRunner,
  objects: readonly AccountResource[],
): Promise<void> {
  const { kube } = dependencies;
  const drops = objects.filter(needsDeferredAccountDrop);
  const locks = objects
    .filter(isUserResource)
    .filter((one) => isLockedOnDeletion(one) && one.status?.secret !== undefined);
  const recording = (async () => [
    ...(await recordPendingAccountDrops(kube, drops)),
    ...((await recordLocks(kube, locks, undefined)) ? [] : locks),
  ])();
  const waiting = new Set<AccountResource>([...drops, ...locks]);
  await runner.runEach(objects, async (object) => {
    const unrecorded = waiting.has(object) && (await recording).find((one) => one === object);
    if (unrecorded) await warnUnrecordedDeletion(dependencies, unrecorded);
    await releaseResource(dependencies, object);
  });
}

/** Without its cluster, any other namespace counts as a tenant. Returns false if nothing could be recorded. */
export async function recordLocks(
  kube: KubeClient,
  users: readonly UserResource[],
  cluster: MySQLCluster | undefined,
): Promise<boolean> {
  const [first] = users;
  if (!first) return true;
  const name = getClusterName(first);
  const added = users.map((user) => {
    const { namespace } = user.metadata;
    const isTenant = cluster ? !trustsNamespace(cluster, namespace) : namespace !== name[0];
    return { ...buildDesiredUser(user, [], { isTenant }), adopt: false, locked: true };
  });
  return updatePendingAccountLocks(kube, name, { owners: users.map(formatAccountOwner), added });
}

function warnUnrecordedDeletion(dependencies: DeletionDependencies, user: UserResource): Promise<void> {
  const { cluster } = user.spec;
  const verb = isLockedOnDeletion(user) ? "Lock" : "Drop";
  const message = `Account ${getAccountName(user)} remains on the retained volumes of cluster ${cluster}. Its deletion cannot be recorded because Secret ${resourceNames.systemSecret(cluster)} is not managed by Porpoise. ${verb} the account manually after recreating the cluster.`;
  return emitRecordEvent({ ...dependencies, now: new Date() }, user, "Refused", message);
}

interface DeferredDeletions {
  readonly cluster: MySQLCluster;
  readonly objects: readonly AccountResource[];
  readonly access: ClusterAccountContext;
  readonly now: Date;
}

/** Removes the pending drops and locks that MySQL has carried out. The next reconcile retries a failure. */
export async function clearResolvedDeletions(
  dependencies: DeletionDependencies,
  { cluster, objects, access, now }: DeferredDeletions,
  report: AccountsReport,
): Promise<void> {
  const { kube, log } = dependencies;
  const { namespace = "", name } = cluster.metadata;
  const owners = findResolvedAccountLocks(access.pendingLocks ?? [], report);
  const { dropped, adopted } = findResolvedAccountDrops(access.pendingDrops ?? [], objects, report);
  try {
    if (owners.length > 0) await updatePendingAccountLocks(kube, [namespace, name], { owners });
    const forgotten = await clearPendingAccountDrops(kube, [namespace, name], [...dropped, ...adopted]);
    const completed = forgotten.filter(({ owner }) => dropped.some((one) => one.owner === owner));
    if (completed.length === 0) return;
    const accountNames = completed.map((one) => `${one.name} (MySQLUser ${one.owner})`).join(", ");
    const message = `Dropped the accounts of MySQLUsers that were deleted earlier: ${accountNames}.`;
    await recordKubeEvents(dependencies, cluster, [{ reason: "Dropped", message }], now);
  } catch (error) {
    log?.warn(
      { cluster: name, error: getErrorMessage(error) },
      "failed to clear completed account drops from the system Secret",
    );
  }
}
