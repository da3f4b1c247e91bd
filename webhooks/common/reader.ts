/**
 * Reads the Kubernetes objects that the rules need, which are called facts. A fact that cannot be read in
 * time is `undefined` and never causes a rejection (architecture.md, The API), because the controller runs
 * the rules again. The exception is the Namespace, because only admission applies the production policy.
 */
import { setTimeout as sleep } from "node:timers/promises";
import pTimeout from "p-timeout";
import type { KubernetesMetadata } from "../../api/kinds/metadata";
import type { ApprovalKeyProvider } from "../../api/wire/signedApprovals";
import { getErrorMessage } from "../../utils/errorMessage";

/** The author of a request, as the API server authenticated them. */
export interface UserInfo {
  readonly username?: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** What admission needs to approve a reference to a cluster in another namespace. */
interface Approver {
  /** Whether the user may patch that MySQLCluster, which need not exist. Undefined if unknown. */
  mayEditCluster?(user: UserInfo, namespace: string, name: string): Promise<boolean | undefined>;
  readonly approvalKey?: ApprovalKeyProvider;
}

/** The kinds that admission may read. */
export type AdmissionReadableKind =
  | "MySQLCluster"
  | "MySQLUser"
  | "MySQLDatabase"
  | "MySQLBackup"
  | "MySQLBackupSchedule"
  | "MySQLBackupStore"
  | "MySQLRestore"
  | "MySQLOperation"
  | "ConfigMap"
  | "Namespace"
  | "Node"
  | "PersistentVolume"
  | "PersistentVolumeClaim"
  | "Service"
  | "VolumeSnapshotClass"
  | "StorageClass";

/** Null if the object does not exist, and undefined if it could not be read. */
export type LookupResult<T> = T | null | undefined;

export type NamespaceLookup = { readonly metadata: KubernetesMetadata } | { readonly failure: string };

export interface AdmissionReader extends Approver {
  /** Reads one object. `namespace` is undefined for a cluster-scoped kind. */
  get<T>(kind: AdmissionReadableKind, namespace: string | undefined, name: string): Promise<LookupResult<T>>;
  /**
   * Lists the objects of a kind, optionally only those labelled with `cluster`. Returns undefined if the
   * request fails or the list is too large.
   */
  list<T>(
    kind: AdmissionReadableKind,
    namespace?: string,
    cluster?: string,
  ): Promise<readonly T[] | undefined>;
  version?(): Promise<KubernetesVersion | undefined>;
  readNamespace?(name: string): Promise<NamespaceLookup>;
}

/** The response of /version. `minor` is "34" or, on some clouds, "34+". */
export interface KubernetesVersion {
  readonly major?: string;
  readonly minor?: string;
}

/** Raw access to the API server. Calls may reject or never finish. */
export interface AdmissionDataSource extends Approver {
  /** Returns null if the object does not exist. */
  get(kind: AdmissionReadableKind, namespace: string | undefined, name: string): Promise<unknown>;
  list(
    kind: AdmissionReadableKind,
    namespace: string | undefined,
    cluster?: string,
  ): Promise<readonly unknown[]>;
  version?(): Promise<unknown>;
}

/** Time limit for all reads of one request. Kubernetes waits 10 s (webhookTimeout in package.json). */
export const ADMISSION_READ_TIMEOUT_MS = 2_000;
/** A Namespace that cannot be read can cause a rejection, so this read gets most of the available time. */
const NAMESPACE_READ_TIMEOUT_MS = 8_000;
const NAMESPACE_RETRY_DELAYS_MS = [100, 300, 900];

/** Retries a failed read, so that a single API error does not reject a cluster in a namespace without a policy. */
async function lookUpNamespace(source: AdmissionDataSource, name: string, retries = 0): Promise<unknown> {
  try {
    return (await source.get("Namespace", undefined, name)) ?? { metadata: { name } };
  } catch (error) {
    const delayMs = NAMESPACE_RETRY_DELAYS_MS[retries];
    if (delayMs === undefined) return { failure: getErrorMessage(error) };
    await sleep(delayMs);
    return lookUpNamespace(source, name, retries + 1);
  }
}

/** Creates a reader for one request. Reads that are unfinished `timeoutMs` later return undefined. */
export function createReaderWithDeadline(
  source: AdmissionDataSource,
  timeoutMs = ADMISSION_READ_TIMEOUT_MS,
): AdmissionReader {
  const startMs = performance.now();
  const readBeforeDeadline = async <T>(
    read: () => Promise<unknown>,
    limitMs = timeoutMs,
  ): Promise<T | undefined> => {
    const milliseconds = Math.max(1, startMs + limitMs - performance.now());
    try {
      return (await pTimeout(read(), { milliseconds })) as T | undefined;
    } catch {
      return undefined;
    }
  };
  return {
    readNamespace: async (name) =>
      (await readBeforeDeadline<NamespaceLookup>(
        () => lookUpNamespace(source, name),
        NAMESPACE_READ_TIMEOUT_MS,
      )) ?? {
        failure: "the API server did not respond in time",
      },
    get: (kind, namespace, name) => readBeforeDeadline(() => source.get(kind, namespace, name)),
    list: (kind, namespace, ...cluster) => readBeforeDeadline(() => source.list(kind, namespace, ...cluster)),
    version: () => readBeforeDeadline(async () => source.version?.()),
    mayEditCluster: (...question) => readBeforeDeadline(async () => source.mayEditCluster?.(...question)),
    approvalKey: source.approvalKey,
  };
}
