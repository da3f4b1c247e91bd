/**
 * Resolves the backup from which a new cluster is bootstrapped (spec.bootstrap.restore). firstVolume.ts runs
 * the Job.
 */
import type { RestoreConfig } from "../../api/wire/backups";
import type { AdoptConfig } from "../../api/wire/snapshots";
import { beginsAsCopy, beginsOutside, beginsWithSql } from "../../api/kinds/bootstrap";
import { firstData, type KnownBackup, type RestoreSource } from "../../api/plan/firstData";
import { LABEL } from "../../api/kinds/labels";
import { MYSQLBACKUP_KIND } from "../../api/kinds/mysqlbackup";
import { accountName, MYSQLUSER_KIND, type MySQLUser } from "../../api/kinds/mysqluser";
import { API_VERSION } from "../../api/kinds/names";
import { POD_PATHS } from "../../api/wire/paths";
import { locationOf } from "../../api/kinds/storePlace";
import { BACKUP_PATHS, keySecret } from "../backup/jobs/jobs";
import { configOf } from "../backup/jobs/places";
import { FILLED_VOLUMES, JOBS } from "../backup/jobs/rights";
import type { GoodResult } from "../backup/jobs/progress";
import { findSnapshot, READ_SNAPSHOTS } from "../backup/jobs/snapshots";
import { findSource } from "../backup/jobs/source";
import type { KubeObject } from "../../kube/objects";
import type { Reconciler } from "../run/reconciler";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { findClone, findCopied, forgetAccess } from "./clone";
import {
  bootstrapConditions,
  bootstrapError,
  fillFirstVolume,
  halfFilled,
  readUnrecordedRestore,
  repeated,
  type Filling,
  type Sought,
} from "./firstVolume";
import { ofSql } from "./sqlOptions";

/** Runs before the instances reconciler, because no instance may be created during the restore. */
export const bootstrapRestoreReconciler: Reconciler = {
  name: "restore",
  rights: [...JOBS, FILLED_VOLUMES, READ_SNAPSHOTS],
  only: "running",
  podsDependOnIt: true,
  reconcile: reconcileRestore,
  // The condition and the error also cover the Jobs of init.ts.
  conditions: bootstrapConditions,
  status: (facts) => ({
    restored: facts.observed.restored ?? facts.cluster.status?.restored,
    bootstrapError: bootstrapError(facts),
  }),
};

export async function reconcileRestore(context: Context): Promise<Partial<Observed>> {
  const { cluster, initialised } = context;
  const wanted = cluster.spec.bootstrap?.restore;
  if (initialised && wanted) return readUnrecordedRestore(context);
  if (initialised || beginsWithSql(cluster.spec) || beginsOutside(cluster.spec)) return {};
  if (beginsAsCopy(cluster.spec)) return fillWithCopy(context);
  const { dataSource } = cluster.spec.storage;
  if (dataSource) return fillFirstVolume(context, "restore", () => findData(context, dataSource.name));
  if (!wanted) return halfFilled(context);
  return fillFirstVolume(context, "restore", () => findFilling(context, wanted));
}

/**
 * With `replicaOf.store`, restores the latest backup to keep load off the source cluster. The archive
 * supplies the rest.
 */
async function fillWithCopy(context: Context): Promise<Partial<Observed>> {
  const { store } = context.cluster.spec.replicaOf ?? {};
  const facts = await fillFirstVolume(context, "restore", async () => {
    if (store === undefined) return findClone(context);
    const site = await findCopied(context);
    const found = "waitsFor" in site ? site : await findFilling(context, { store, path: site.clusterId });
    return "config" in found ? { ...found, ...repeated(context) } : found;
  });
  if (!facts.restoring) await forgetAccess(context);
  return facts;
}

/** Plans a bootstrap from a user's own VolumeSnapshot, which has no store and no manifest. */
async function findData(context: Context, name: string): Promise<Sought> {
  const { cluster, kube, namespace, observed } = context;
  const snapshot = await findSnapshot(kube, namespace, name);
  if ("waitsFor" in snapshot) return snapshot;
  const path = `VolumeSnapshot ${name}`;
  const config: AdoptConfig = {
    snapshot: name,
    data: POD_PATHS.data,
    options: ofSql(observed.options ?? {}),
  };
  const declared = await declaredNames(context);
  return {
    command: "adopt",
    config,
    place: { place: {} },
    secrets: [],
    mark: path,
    snapshot,
    doing: `Restoring ${path}`,
    failed: "The restore from spec.storage.dataSource failed",
    outcome: (result) => outcomeOf(result, { location: path, backup: undefined, declared }),
    version: String(cluster.metadata.generation),
  };
}

async function findFilling(context: Context, wanted: RestoreSource): Promise<Sought> {
  const { cluster, kube, namespace, observed } = context;
  const source = await findSource(kube, wanted, { cluster, asking: namespace });
  if (!("path" in source)) return source;
  const { place, path, snapshot } = source;
  if (cluster.spec.replicaOf && source.isPartial)
    return {
      failure: `MySQLBackup ${wanted.backup} contains only some databases. A replica cluster needs a backup of all databases.`,
    };
  const { backup, to, skipGtids } = wanted;
  const location = locationOf(place.place, path);
  const declared = await declaredNames(context);
  const { encryption } = cluster.spec.backup ?? {};
  const config: RestoreConfig = {
    store: configOf(place.place),
    path,
    data: POD_PATHS.data,
    options: ofSql(observed.options ?? {}),
    ...(to && { to }),
    ...(skipGtids !== undefined && { skipGtids }),
    ...(encryption && { key: `${BACKUP_PATHS.key}/key` }),
    ...(snapshot && { snapshot: POD_PATHS.data }),
    ...(cluster.spec.replicaOf && { follows: true }),
  };
  return {
    command: "restore",
    config,
    place,
    secrets: keySecret(cluster),
    mark: path,
    ...(snapshot && { snapshot }),
    doing: backup === undefined ? `Restoring ${location}` : `Restoring ${backup} from ${location}`,
    failed: "The restore failed",
    outcome: (result) =>
      outcomeOf(result, { location: locationOf(place.place, result.path), backup, declared }),
    version: String(cluster.metadata.generation),
    warning: () => passedOver(context, wanted),
  };
}

/** Reapplying an old manifest restores an old backup. This warning explains why recent rows are missing. */
async function passedOver(
  { kube, name, namespace }: Context,
  restore: RestoreSource,
): Promise<string | undefined> {
  const query = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace };
  const { backup } = restore;
  const named =
    backup === undefined ? undefined : await kube.get<KnownBackup & KubeObject>({ ...query, name: backup });
  const clusters = [...new Set([name, named?.spec.cluster ?? name])];
  const lists = await Promise.all(
    clusters.map((one) =>
      kube.list<KnownBackup & KubeObject>({ ...query, labels: { [LABEL.cluster]: one } }),
    ),
  );
  const { what, newer } = firstData({ name, restore, backups: [...(named ? [named] : []), ...lists.flat()] });
  if (newer === undefined) return undefined;
  return `${name} is being restored from ${what}, but a newer backup exists: ${newer}. To use it, delete ${name} and its volumes, then recreate the cluster with that backup in spec.bootstrap.restore.`;
}

/**
 * Lists the account names of this cluster's MySQLUsers. Those accounts get their current passwords after the
 * restore.
 */
async function declaredNames({ kube, name, namespace }: Context): Promise<readonly string[]> {
  const query = {
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    namespace,
    labels: { [LABEL.cluster]: name },
  };
  return (await kube.list<MySQLUser & KubeObject>(query)).map(accountName);
}

/** Describes the restored point in time, its GTID set and the unmanaged accounts that can log in. */
function outcomeOf(
  { path, gtids, restoredTo, endedAt, accounts: all = [] }: GoodResult,
  {
    location,
    backup,
    declared,
  }: { readonly location: string; readonly backup: string | undefined; readonly declared: readonly string[] },
): NonNullable<ReturnType<NonNullable<Filling["outcome"]>>> {
  const accounts = all.filter((one) => !declared.some((name) => one.startsWith(`${name}@`)));
  const until = restoredTo === undefined ? "" : ` and replayed transactions up to ${restoredTo}`;
  const restored: NonNullable<Observed["restored"]> = {
    ...(backup !== undefined && { backup }),
    path,
    time: restoredTo ?? endedAt,
    ...(restoredTo !== undefined && { to: restoredTo }),
    ...(gtids !== undefined && { gtid: gtids }),
    ...(accounts.length > 0 && { accounts }),
  };
  const held = gtids === undefined ? "" : ` Executed GTID set: ${gtids === "" ? "empty" : gtids}.`;
  const what = backup === undefined ? location : `${backup} from ${location}`;
  const open =
    accounts.length === 0
      ? ""
      : ` Accounts that no MySQLUser manages can still log in with their passwords from the backup: ${accounts.join(", ")}.`;
  return { message: `Restored ${what}${until}.${open}${held}`, note: JSON.stringify(restored) };
}
