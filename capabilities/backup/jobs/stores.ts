/** Resolves the backup stores named in a spec into a Job's configuration and volumes. */
import type { V1PersistentVolumeClaim, V1Volume } from "@kubernetes/client-node";
import { findAccessDenial } from "../../../api/kinds/access";
import type { BackupStoreConfig } from "../../../api/wire/backups";
import { MYSQLBACKUPSTORE_KIND, type MySQLBackupStore } from "../../../api/kinds/mysqlbackupstore";
import { API_VERSION } from "../../../api/kinds/names";
import {
  joinStorePath,
  type ClusterStoreEntry,
  type StoreLocationSpec,
} from "../../../api/kinds/storeLocation";
import {
  mountReadOnly,
  buildSecretVolume,
  mountWritable,
  type PodVolumes,
} from "../../core/cluster/pods/volumes";
import type { TypedKubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";

/** Mount paths of the store and its Secrets in a Job's pod. */
const CREDENTIALS_PATH = "/etc/porpoise/store";
const CA_PATH = "/etc/porpoise/store-ca";
const STORE_PATH = "/store";

export interface ResolvedBackupStore {
  readonly place: StoreLocationSpec;
  /** The namespace of the store's Secrets, if it differs from the Job's. */
  readonly home?: string;
  /** The name of the store's claim, if only one node can mount it at a time. */
  readonly oneNode?: string;
}

type StoreLookup = ResolvedBackupStore | { readonly waitsFor: string };

/** Resolves a store, including its volume's node constraint, or returns what to wait for. */
export async function resolveBackupStore(
  kube: Pick<KubeClient, "get">,
  store: ClusterStoreEntry,
  namespace: string,
): Promise<StoreLookup> {
  const found = await resolveStoreReference(kube, store, namespace);
  return "waitsFor" in found ? found : addStoreNodeConstraint(kube, found, namespace);
}

/** Sets `oneNode` if the store is on a claim that is not ReadWriteMany. */
export async function addStoreNodeConstraint(
  kube: Pick<KubeClient, "get">,
  found: ResolvedBackupStore,
  namespace: string,
): Promise<ResolvedBackupStore> {
  const claim = found.place.pvc?.claimName;
  if (claim === undefined || (await readClaimAccessModes(kube, claim, namespace)).includes("ReadWriteMany"))
    return found;
  return { ...found, oneNode: claim };
}

/** Returns an empty list if the claim does not exist yet. */
export async function readClaimAccessModes(
  kube: Pick<KubeClient, "get">,
  name: string,
  namespace: string,
): Promise<readonly string[]> {
  const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name };
  const claim = await kube.get<TypedKubeObject<V1PersistentVolumeClaim>>(ref);
  return claim?.spec?.accessModes ?? [];
}

/** Resolves a store without reading its claim. */
export async function resolveStoreReference(
  kube: Pick<KubeClient, "get">,
  store: ClusterStoreEntry,
  namespace: string,
): Promise<StoreLookup> {
  const { ref, name: _name, ...place } = store;
  if (ref === undefined) return { place };
  const home = ref.namespace ?? namespace;
  const what = `${MYSQLBACKUPSTORE_KIND} ${home === namespace ? "" : `${home}/`}${ref.name}`;
  const named = { apiVersion: API_VERSION, kind: MYSQLBACKUPSTORE_KIND, namespace: home, name: ref.name };
  const found = await kube.get<MySQLBackupStore>(named);
  if (!found) return { waitsFor: `${what}, which does not exist` };
  if (findAccessDenial({ metadata: { namespace } }, "useStore", found))
    return { waitsFor: `${what} to allow namespace ${namespace} in spec.allowedNamespaces` };
  const { allowedNamespaces: _allowed, ...own } = found.spec;
  return { place: own, ...(home !== namespace && { home }) };
}

/** Builds the store configuration that backup.js reads. */
export function buildStoreConfig({ secretName, s3, gcs, azure, pvc }: StoreLocationSpec): BackupStoreConfig {
  const credentials = secretName === undefined ? {} : { credentials: CREDENTIALS_PATH };
  if (s3) {
    const { bucket, prefix = "", region, endpoint, pathStyle, caSecretName } = s3;
    return {
      kind: "s3",
      bucket,
      prefix: joinStorePath(prefix),
      ...credentials,
      ...(region !== undefined && { region }),
      ...(endpoint !== undefined && { endpoint }),
      ...(pathStyle === true && { pathStyle }),
      ...(caSecretName !== undefined && { ca: `${CA_PATH}/ca.crt` }),
    };
  }
  if (gcs) return { kind: "gcs", bucket: gcs.bucket, prefix: joinStorePath(gcs.prefix), ...credentials };
  if (azure) {
    const { container, prefix, endpoint } = azure;
    const at = endpoint !== undefined && { endpoint };
    return { kind: "azure", container, prefix: joinStorePath(prefix), ...at, ...credentials };
  }
  return { kind: "directory", path: `${STORE_PATH}/${joinStorePath(pvc?.path)}`.replace(/\/$/, "") };
}

/**
 * Secret names in the Job's namespace. Secrets from another namespace are copied there for the Job's
 * lifetime.
 */
export interface StoreSecretNames {
  readonly credentials?: string;
  readonly authority?: string;
}

/** Copied Secrets are named after `job`. */
export function getStoreSecretNames({ place, home }: ResolvedBackupStore, job: string): StoreSecretNames {
  const name = (own: string | undefined, copy: string): string | undefined =>
    own === undefined || home === undefined ? own : `${job}-${copy}`;
  const credentials = name(place.secretName, "store");
  const authority = name(place.s3?.caSecretName, "ca");
  return { ...(credentials !== undefined && { credentials }), ...(authority !== undefined && { authority }) };
}

/** Builds the volumes that a Job's pod needs to access the store. */
export function buildStoreVolumes(found: ResolvedBackupStore, job: string): PodVolumes[] {
  const { pvc, nfs } = found.place;
  const { credentials, authority } = getStoreSecretNames(found, job);
  const secret = (name: string, secretName: string | undefined, path: string): PodVolumes[] =>
    secretName === undefined ? [] : [mountReadOnly(buildSecretVolume(name, secretName), path)];
  const source: Omit<V1Volume, "name"> | undefined = pvc
    ? { persistentVolumeClaim: { claimName: pvc.claimName } }
    : nfs && { nfs: { server: nfs.server, path: nfs.path } };
  return [
    ...(source ? [mountWritable({ name: "store", ...source }, STORE_PATH)] : []),
    ...secret("store-credentials", credentials, CREDENTIALS_PATH),
    ...secret("store-ca", authority, CA_PATH),
  ];
}
