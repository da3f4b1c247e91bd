/**
 * Facts of the Kubernetes cluster for the rules, read in the rim. A fact that cannot be read, or not in time,
 * is `undefined`, and an unknown fact never refuses (architecture.md, The API): the controller asks the rules
 * again.
 */
import type { ApprovalKey } from "../../api/wire/signedApprovals";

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
  readonly approvalKey?: ApprovalKey;
}

/** What rules may ask for. */
export type ReadableKind =
  | "MySQLCluster"
  | "MySQLUser"
  | "MySQLDatabase"
  | "MySQLBackup"
  | "MySQLBackupSchedule"
  | "MySQLBackupStore"
  | "MySQLRestore"
  | "MySQLOperation"
  | "StorageClass";

/** null: there is none. undefined: not known. */
export type Fact<T> = T | null | undefined;

export interface Reader extends Approver {
  /** One object by its name; `namespace` undefined for a kind without. */
  get<T>(kind: ReadableKind, namespace: string | undefined, name: string): Promise<Fact<T>>;
  /**
   * All objects of the kind in the namespace, or of a kind without namespaces; with `cluster` only those that
   * bear its label. Undefined: not known, or more than one reads.
   */
  list<T>(kind: ReadableKind, namespace?: string, cluster?: string): Promise<readonly T[] | undefined>;
  /** Of Kubernetes, as it says it of itself. */
  version?(): Promise<KubernetesVersion | undefined>;
}

/** As /version has it: "34", on some clouds "34+". */
export interface KubernetesVersion {
  readonly major?: string;
  readonly minor?: string;
}

/** The API server as index.ts has it. May reject, may take for ever. */
export interface Source extends Approver {
  /** Null when there is none. */
  get(kind: ReadableKind, namespace: string | undefined, name: string): Promise<unknown>;
  list(kind: ReadableKind, namespace: string | undefined, cluster?: string): Promise<readonly unknown[]>;
  version?(): Promise<unknown>;
}

/** All facts of one request together: Kubernetes waits 10 s for the answer (package.json, webhookTimeout). */
export const PATIENCE_MS = 2_000;

/** A reader for one request: `patienceMs` after it is made, whatever is not known yet stays so. */
export function limitedReader(source: Source, patienceMs = PATIENCE_MS): Reader {
  const endMs = performance.now() + patienceMs;
  const inTime = async <T>(read: () => Promise<unknown>): Promise<T | undefined> => {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<undefined>((resolve) => {
      timer = setTimeout(() => resolve(undefined), Math.max(0, endMs - performance.now()));
    });
    try {
      return (await Promise.race([read(), late])) as T | undefined;
    } catch {
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  };
  return {
    get: (kind, namespace, name) => inTime(() => source.get(kind, namespace, name)),
    list: (kind, namespace, ...cluster) => inTime(() => source.list(kind, namespace, ...cluster)),
    version: () => inTime(async () => source.version?.()),
    mayEditCluster: (...question) => inTime(async () => source.mayEditCluster?.(...question)),
    approvalKey: source.approvalKey,
  };
}
