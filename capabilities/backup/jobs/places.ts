/** Resolves the backup stores named in a spec into a Job's configuration and volumes. */
import type { V1PersistentVolumeClaim, V1Volume } from "@kubernetes/client-node";
import { accessDenial } from "../../../api/kinds/access";
import type { StoreConfig } from "../../../api/wire/backups";
import { MYSQLBACKUPSTORE_KIND, type MySQLBackupStore } from "../../../api/kinds/mysqlbackupstore";
import { API_VERSION } from "../../../api/kinds/names";
import { joinPath, type NamedStore, type StorePlace } from "../../../api/kinds/storePlace";
import { readOnly, secretVolume, writable, type PodVolumes } from "../../cluster/pods/volumes";
import type { Built } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";

/** Mount paths of the store and its Secrets in a Job's pod. */
const CREDENTIALS = "/etc/porpoise/store";
const AUTHORITY = "/etc/porpoise/store-ca";
const DIRECTORY = "/store";

export interface FoundPlace {
  readonly place: StorePlace;
  /** The namespace of the store's Secrets, if it differs from the Job's. */
  readonly home?: string;
  /** The name of the store's claim, if only one node can mount it at a time. */
  readonly oneNode?: string;
}

type Sought = FoundPlace | { readonly waitsFor: string };

/** Resolves a store, including its volume's node constraint, or returns what to wait for. */
export async function findPlace(
  kube: Pick<Kube, "get">,
  store: NamedStore,
  namespace: string,
): Promise<Sought> {
  const found = await findStore(kube, store, namespace);
  return "waitsFor" in found ? found : withClaim(kube, found, namespace);
}

/** Sets `oneNode` if the store is on a claim that is not ReadWriteMany. */
export async function withClaim(
  kube: Pick<Kube, "get">,
  found: FoundPlace,
  namespace: string,
): Promise<FoundPlace> {
  const claim = found.place.pvc?.claimName;
  if (claim === undefined || (await modesOf(kube, claim, namespace)).includes("ReadWriteMany")) return found;
  return { ...found, oneNode: claim };
}

/** Returns an empty list if the claim does not exist yet. */
export async function modesOf(
  kube: Pick<Kube, "get">,
  name: string,
  namespace: string,
): Promise<readonly string[]> {
  const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name };
  const claim = await kube.get<Built<V1PersistentVolumeClaim>>(ref);
  return claim?.spec?.accessModes ?? [];
}

/** Resolves a store without reading its claim. */
export async function findStore(
  kube: Pick<Kube, "get">,
  store: NamedStore,
  namespace: string,
): Promise<Sought> {
  const { ref, name: _name, ...place } = store;
  if (ref === undefined) return { place };
  const home = ref.namespace ?? namespace;
  const what = `${MYSQLBACKUPSTORE_KIND} ${home === namespace ? "" : `${home}/`}${ref.name}`;
  const named = { apiVersion: API_VERSION, kind: MYSQLBACKUPSTORE_KIND, namespace: home, name: ref.name };
  const found = await kube.get<MySQLBackupStore>(named);
  if (!found) return { waitsFor: `${what}, which does not exist` };
  if (accessDenial({ metadata: { namespace } }, "useStore", found))
    return { waitsFor: `${what} to allow namespace ${namespace} in spec.allowedNamespaces` };
  const { allowedNamespaces: _allowed, ...own } = found.spec;
  return { place: own, ...(home !== namespace && { home }) };
}

/** Builds the store configuration that backup.js reads. */
export function configOf({ secretName, s3, gcs, azure, pvc }: StorePlace): StoreConfig {
  const credentials = secretName === undefined ? {} : { credentials: CREDENTIALS };
  if (s3) {
    const { bucket, prefix = "", region, endpoint, pathStyle, caSecretName } = s3;
    return {
      kind: "s3",
      bucket,
      prefix: joinPath(prefix),
      ...credentials,
      ...(region !== undefined && { region }),
      ...(endpoint !== undefined && { endpoint }),
      ...(pathStyle === true && { pathStyle }),
      ...(caSecretName !== undefined && { ca: `${AUTHORITY}/ca.crt` }),
    };
  }
  if (gcs) return { kind: "gcs", bucket: gcs.bucket, prefix: joinPath(gcs.prefix), ...credentials };
  if (azure) {
    const { container, prefix, endpoint } = azure;
    const at = endpoint !== undefined && { endpoint };
    return { kind: "azure", container, prefix: joinPath(prefix), ...at, ...credentials };
  }
  return { kind: "directory", path: `${DIRECTORY}/${joinPath(pvc?.path)}`.replace(/\/$/, "") };
}

/**
 * Secret names in the Job's namespace. Secrets from another namespace are copied there for the Job's
 * lifetime.
 */
export interface StoreSecrets {
  readonly credentials?: string;
  readonly authority?: string;
}

/** Copied Secrets are named after `job`. */
export function secretsOf({ place, home }: FoundPlace, job: string): StoreSecrets {
  const name = (own: string | undefined, copy: string): string | undefined =>
    own === undefined || home === undefined ? own : `${job}-${copy}`;
  const credentials = name(place.secretName, "store");
  const authority = name(place.s3?.caSecretName, "ca");
  return { ...(credentials !== undefined && { credentials }), ...(authority !== undefined && { authority }) };
}

/** Builds the volumes that a Job's pod needs to access the store. */
export function storeVolumes(found: FoundPlace, job: string): PodVolumes[] {
  const { pvc, nfs } = found.place;
  const { credentials, authority } = secretsOf(found, job);
  const secret = (name: string, secretName: string | undefined, path: string): PodVolumes[] =>
    secretName === undefined ? [] : [readOnly(secretVolume(name, secretName), path)];
  const source: Omit<V1Volume, "name"> | undefined = pvc
    ? { persistentVolumeClaim: { claimName: pvc.claimName } }
    : nfs && { nfs: { server: nfs.server, path: nfs.path } };
  return [
    ...(source ? [writable({ name: "store", ...source }, DIRECTORY)] : []),
    ...secret("store-credentials", credentials, CREDENTIALS),
    ...secret("store-ca", authority, AUTHORITY),
  ];
}
