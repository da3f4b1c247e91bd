/** A backup location, as specified in a MySQLCluster's spec.backup.stores or in a MySQLBackupStore. Pure. */
import type { MySQLClusterSpec } from "./mysqlcluster";
import type { MySQLBackupStoreSpec } from "./mysqlbackupstore";

export type StoreLocationSpec = Omit<MySQLBackupStoreSpec, "allowedNamespaces" | "pod">;

/** An entry of spec.backup.stores: an inline location or a reference to a MySQLBackupStore. */
export type ClusterStoreEntry = NonNullable<NonNullable<MySQLClusterSpec["backup"]>["stores"]>[number];

/** Joins the parts with slashes, ignoring their own leading and trailing slashes. */
export const joinStorePath = (...parts: readonly (string | undefined)[]): string =>
  parts
    .map((part) => (part ?? "").replace(/^\/+|\/+$/g, ""))
    .filter((part) => part !== "")
    .join("/");

/** Returns the location for display, such as s3://shop-mysql/prod. */
export function formatStoreUrl({ s3, gcs, azure, pvc, nfs }: StoreLocationSpec, path = ""): string {
  if (s3) return `s3://${joinStorePath(s3.bucket, s3.prefix, path)}`;
  if (gcs) return `gs://${joinStorePath(gcs.bucket, gcs.prefix, path)}`;
  if (azure) return `azure://${joinStorePath(azure.container, azure.prefix, path)}`;
  if (pvc) return `pvc://${joinStorePath(pvc.claimName, pvc.path, path)}`;
  return `nfs://${joinStorePath(nfs?.server, nfs?.path, path)}`;
}

/**
 * A backup records its store, but the way there can change. Returns `recorded` with the proxy, or lack of one,
 * that `stores` now specify for the same location.
 */
export function withCurrentProxy(
  recorded: ClusterStoreEntry,
  stores: readonly ClusterStoreEntry[] = [],
): ClusterStoreEntry {
  const identify = (store: ClusterStoreEntry): string =>
    `${formatStoreUrl(store)} ${(store.s3 ?? store.azure)?.endpoint}`;
  const current = stores.find((store) => identify(store) === identify(recorded));
  if (current === undefined) return recorded;
  const { httpsProxy: _outdated, ...location } = recorded;
  return { ...location, ...(current.httpsProxy && { httpsProxy: current.httpsProxy }) };
}
