/** Resolves the backup stores named in a spec into a Job's configuration and volumes. */
import type { V1PersistentVolumeClaim, V1Volume } from "@kubernetes/client-node";
import { findAccessDenial } from "../../../api/kinds/access";
import type { BackupStoreConfig, ObjectStoreAccess, StoreProxyConfig } from "../../../api/wire/backups";
import { isStoreCredential, PROXY_CREDENTIAL_KEYS } from "../../../api/wire/storeKeys";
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

const CREDENTIALS_PATH = "/etc/porpoise/store";
const CA_PATH = "/etc/porpoise/store-ca";
const PROXY_CREDENTIALS_PATH = "/etc/porpoise/store-proxy";
const PROXY_CA_PATH = "/etc/porpoise/store-proxy-ca";
const STORE_PATH = "/store";

export interface ResolvedBackupStore {
  readonly location: StoreLocationSpec;
  /** The namespace of the store's Secrets, if it differs from the Job's. */
  readonly secretsNamespace?: string;
  /** The name of the store's claim, if only one node can mount it at a time. */
  readonly singleNodeClaim?: string;
  /** The pod settings of a MySQLBackupStore. They apply only in its own namespace, where its Secrets are. */
  readonly pod?: MySQLBackupStore["spec"]["pod"];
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

/** Sets `singleNodeClaim` if the store is on a claim that is not ReadWriteMany. */
export async function addStoreNodeConstraint(
  kube: Pick<KubeClient, "get">,
  found: ResolvedBackupStore,
  namespace: string,
): Promise<ResolvedBackupStore> {
  const claim = found.location.pvc?.claimName;
  if (claim === undefined || (await readClaimAccessModes(kube, claim, namespace)).includes("ReadWriteMany"))
    return found;
  return { ...found, singleNodeClaim: claim };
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
  const { ref, name: _name, ...location } = store;
  if (ref === undefined) return { location };
  const home = ref.namespace ?? namespace;
  const description = `${MYSQLBACKUPSTORE_KIND} ${home === namespace ? "" : `${home}/`}${ref.name}`;
  const named = { apiVersion: API_VERSION, kind: MYSQLBACKUPSTORE_KIND, namespace: home, name: ref.name };
  const found = await kube.get<MySQLBackupStore>(named);
  if (!found) return { waitsFor: `${description}, which does not exist` };
  if (findAccessDenial({ metadata: { namespace } }, "useStore", found))
    return { waitsFor: `${description} to allow namespace ${namespace} in spec.allowedNamespaces` };
  return resolveStoreObject(found, namespace);
}

/** `namespace` is that of the pod that uses the store. */
export function resolveStoreObject(
  { metadata, spec }: MySQLBackupStore,
  namespace: string,
): ResolvedBackupStore {
  const { allowedNamespaces: _allowed, pod, ...location } = spec;
  return metadata.namespace === namespace
    ? { location, ...(pod && { pod }) }
    : { location, secretsNamespace: metadata.namespace };
}

export function buildStoreConfig(location: StoreLocationSpec): BackupStoreConfig {
  const { secretName, httpsProxy, s3, gcs, azure, pvc } = location;
  const access = {
    ...(secretName !== undefined && { credentials: CREDENTIALS_PATH }),
    ...(httpsProxy && { httpsProxy: buildProxyConfig(httpsProxy) }),
  };
  if (s3) return buildS3Config(s3, access);
  if (gcs) {
    const key = gcs.kmsKeyName !== undefined && { kmsKeyName: gcs.kmsKeyName };
    return { kind: "gcs", bucket: gcs.bucket, prefix: joinStorePath(gcs.prefix), ...access, ...key };
  }
  if (azure) {
    const { container, encryptionScope, prefix, endpoint } = azure;
    const at = endpoint !== undefined && { endpoint };
    const scope = encryptionScope !== undefined && { encryptionScope };
    return { kind: "azure", container, prefix: joinStorePath(prefix), ...at, ...access, ...scope };
  }
  return { kind: "directory", path: `${STORE_PATH}/${joinStorePath(pvc?.path)}`.replace(/\/$/, "") };
}

function buildS3Config(
  s3: NonNullable<StoreLocationSpec["s3"]>,
  access: ObjectStoreAccess,
): BackupStoreConfig {
  const { bucket, prefix = "", region, endpoint, pathStyle, caSecretName, storageClass, kmsKeyId } = s3;
  return {
    kind: "s3",
    bucket,
    prefix: joinStorePath(prefix),
    ...access,
    ...(region !== undefined && { region }),
    ...(endpoint !== undefined && { endpoint }),
    ...(pathStyle === true && { pathStyle }),
    ...(caSecretName !== undefined && { ca: `${CA_PATH}/ca.crt` }),
    ...(storageClass !== undefined && { storageClass }),
    ...(kmsKeyId !== undefined && { kmsKeyId }),
  };
}

const buildProxyConfig = ({
  url,
  secretName,
  caSecretName,
}: NonNullable<StoreLocationSpec["httpsProxy"]>): StoreProxyConfig => ({
  url,
  ...(secretName !== undefined && { credentials: PROXY_CREDENTIALS_PATH }),
  ...(caSecretName !== undefined && { ca: `${PROXY_CA_PATH}/ca.crt` }),
});

/** A Secret that a store refers to. One in another namespace is copied to the Job's for the Job's lifetime. */
interface StoreSecret {
  /** Its name in the store's namespace. */
  readonly sourceName: string;
  /** Its name in the Job's namespace. */
  readonly mountedName: string;
  readonly volume: string;
  readonly path: string;
  /** Selects the entries that the Job reads. No others are copied. */
  readonly isEntryNeeded: (key: string, text: string) => boolean;
}

/** Copied Secrets are named after `job`. */
export function listStoreSecrets(
  { location, secretsNamespace }: ResolvedBackupStore,
  job: string,
): StoreSecret[] {
  const { s3, httpsProxy } = location;
  const isCredential: StoreSecret["isEntryNeeded"] = (key, text) =>
    isStoreCredential(buildStoreConfig(location).kind, key, text);
  const isLogin = (key: string): boolean => PROXY_CREDENTIAL_KEYS.includes(key);
  const isCa = (key: string): boolean => key === "ca.crt";
  const candidates = [
    [location.secretName, "store", "store-credentials", CREDENTIALS_PATH, isCredential],
    [s3?.caSecretName, "ca", "store-ca", CA_PATH, isCa],
    [httpsProxy?.secretName, "store-proxy", "store-proxy", PROXY_CREDENTIALS_PATH, isLogin],
    [httpsProxy?.caSecretName, "store-proxy-ca", "store-proxy-ca", PROXY_CA_PATH, isCa],
  ] as const;
  return candidates.flatMap(([sourceName, suffix, volume, path, isEntryNeeded]) =>
    sourceName === undefined
      ? []
      : [
          {
            sourceName,
            mountedName: secretsNamespace === undefined ? sourceName : `${job}-${suffix}`,
            volume,
            path,
            isEntryNeeded,
          },
        ],
  );
}

export function buildStoreVolumes(found: ResolvedBackupStore, job: string): PodVolumes[] {
  const { pvc, nfs } = found.location;
  const source: Omit<V1Volume, "name"> | undefined = pvc
    ? { persistentVolumeClaim: { claimName: pvc.claimName } }
    : nfs && { nfs: { server: nfs.server, path: nfs.path } };
  return [
    ...(source ? [mountWritable({ name: "store", ...source }, STORE_PATH)] : []),
    ...listStoreSecrets(found, job).map(({ volume, mountedName, path }) =>
      mountReadOnly(buildSecretVolume(volume, mountedName), path),
    ),
  ];
}
