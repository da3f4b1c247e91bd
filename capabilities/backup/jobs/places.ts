/**
 * Stores of backups: what a spec names, as a Job reads it. Pure but for findPlace, which looks up a
 * MySQLBackupStore.
 */
import type { V1PersistentVolumeClaim, V1Volume } from "@kubernetes/client-node";
import { accessDenial } from "../../../api/kinds/access";
import type { StoreConfig } from "../../../api/wire/backups";
import { MYSQLBACKUPSTORE_KIND, type MySQLBackupStore } from "../../../api/kinds/mysqlbackupstore";
import { API_VERSION } from "../../../api/kinds/names";
import { joinPath, type NamedStore, type StorePlace } from "../../../api/kinds/storePlace";
import { readOnly, secretVolume, writable, type PodVolumes } from "../../cluster/pods/volumes";
import type { Built } from "../../../kube/objects";
import type { Kube } from "../../../kube/port";

/** Where the pod of a Job finds what belongs to the store. */
const CREDENTIALS = "/etc/porpoise/store";
const AUTHORITY = "/etc/porpoise/store-ca";
const DIRECTORY = "/store";

export interface FoundPlace {
  readonly place: StorePlace;
  /** Namespace whose Secrets it names, where that is not the Job's own. */
  readonly home?: string;
  /** Its volume's claim, where only one node can mount it at a time. */
  readonly oneNode?: string;
}

type Sought = FoundPlace | { readonly waitsFor: string };

/** The place itself, or what it waits for, as the end of a sentence. */
export async function findPlace(
  kube: Pick<Kube, "get">,
  store: NamedStore,
  namespace: string,
): Promise<Sought> {
  const found = await findStore(kube, store, namespace);
  return "waitsFor" in found ? found : withClaim(kube, found, namespace);
}

/** With what its volume demands of the pods that mount it. */
export async function withClaim(
  kube: Pick<Kube, "get">,
  found: FoundPlace,
  namespace: string,
): Promise<FoundPlace> {
  const claim = found.place.pvc?.claimName;
  if (claim === undefined || (await modesOf(kube, claim, namespace)).includes("ReadWriteMany")) return found;
  return { ...found, oneNode: claim };
}

/** How its volume can be mounted; empty = there is no such claim yet. */
export async function modesOf(
  kube: Pick<Kube, "get">,
  name: string,
  namespace: string,
): Promise<readonly string[]> {
  const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name };
  const claim = await kube.get<Built<V1PersistentVolumeClaim>>(ref);
  return claim?.spec?.accessModes ?? [];
}

/** The same without a look at its volume. */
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
    return { waitsFor: `${what} to admit ${namespace} in its allowedNamespaces` };
  const { allowedNamespaces: _allowed, ...own } = found.spec;
  return { place: own, ...(home !== namespace && { home }) };
}

/** As the program in the Job reads it. */
export function configOf({ secretName, s3, gcs, azure, pvc }: StorePlace): StoreConfig {
  const credentials = secretName === undefined ? {} : { credentials: CREDENTIALS };
  if (s3) {
    const { bucket, prefix = "", region, endpoint, pathStyle, caSecretName } = s3;
    return {
      ...{ kind: "s3", bucket, prefix: joinPath(prefix), ...credentials },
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
 * Names of the Secrets in the Job's namespace; those of another one are copied there for as long as the Job
 * exists.
 */
export interface StoreSecrets {
  readonly credentials?: string;
  readonly authority?: string;
}

/** `job`: the name of the Job, which the copies bear. */
export function secretsOf({ place, home }: FoundPlace, job: string): StoreSecrets {
  const name = (own: string | undefined, copy: string): string | undefined =>
    own === undefined || home === undefined ? own : `${job}-${copy}`;
  const credentials = name(place.secretName, "store");
  const authority = name(place.s3?.caSecretName, "ca");
  return { ...(credentials !== undefined && { credentials }), ...(authority !== undefined && { authority }) };
}

/** What the Job's pod mounts to reach the store. */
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
