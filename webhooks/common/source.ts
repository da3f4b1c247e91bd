/**
 * Reads facts from the API server with size limits, so that one tenant's objects cannot block admission for
 * others.
 */
import { LABEL } from "../../api/kinds/labels";
import { MYSQLBACKUP_KIND } from "../../api/kinds/mysqlbackup";
import { MYSQLBACKUPSTORE_KIND } from "../../api/kinds/mysqlbackupstore";
import { MYSQLCLUSTER_KIND } from "../../api/kinds/mysqlcluster";
import { MYSQLOPERATION_KIND } from "../../api/kinds/mysqloperation";
import { MYSQLRESTORE_KIND } from "../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../api/kinds/names";
import type { RbacPermission } from "../../api/kinds/permissions";
import { REQUEST_HISTORY_NAME } from "../../api/wire/requestHistory";
import type { AdmissionDataSource } from "./reader";
import { ADMISSION_CACHED_KINDS } from "./watchCache";

const REVIEW = { apiVersion: "authorization.k8s.io/v1", kind: "LocalSubjectAccessReview" };

export const ADMISSION_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLCLUSTER_KIND, MYSQLBACKUP_KIND, MYSQLBACKUPSTORE_KIND],
    verbs: ["get"],
    reason: "reads the cluster, backup or store that a resource refers to",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLOPERATION_KIND, MYSQLRESTORE_KIND],
    verbs: ["list"],
    reason: "detects an operation or restore that is already running",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLCLUSTER_KIND],
    verbs: ["list"],
    reason: "names the approvals that end when a cluster no longer allows a namespace",
  },
  {
    apiVersion: API_VERSION,
    kinds: ADMISSION_CACHED_KINDS,
    verbs: ["list", "watch"],
    reason:
      "detects two resources for the same account or database, and counts the backups that remain after a deletion",
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kinds: ["StorageClass"],
    verbs: ["get", "list"],
    reason: "checks whether a StorageClass supports volume expansion",
  },
  {
    apiVersion: "v1",
    kinds: ["PersistentVolumeClaim"],
    verbs: ["get", "list"],
    reason: "finds the retained volumes of a new cluster, and the volumes that a backup or restore uses",
  },
  {
    apiVersion: "v1",
    kinds: ["PersistentVolume"],
    verbs: ["get"],
    reason: "finds the nodes that can attach a restore's volumes. Optional",
  },
  {
    apiVersion: "v1",
    kinds: ["Node"],
    verbs: ["list"],
    reason: "rejects a restore whose volumes no single node can attach. Optional",
  },
  {
    apiVersion: "snapshot.storage.k8s.io/v1",
    kinds: ["VolumeSnapshotClass"],
    verbs: ["list"],
    reason: "rejects a snapshot of a volume whose driver has no snapshot class",
  },
  {
    apiVersion: "v1",
    kinds: ["ConfigMap"],
    names: [REQUEST_HISTORY_NAME],
    verbs: ["get"],
    reason: "recognises an operation, backup or restore from Git that has already run",
  },
  {
    apiVersion: "v1",
    kinds: ["Service"],
    verbs: ["get"],
    reason: "rejects a user of the binlog Service if another Service has its name",
  },
  {
    apiVersion: "v1",
    kinds: ["Namespace"],
    verbs: ["get"],
    reason: "reads the mode and the exemptions of the production policy",
  },
  {
    apiVersion: REVIEW.apiVersion,
    kinds: [REVIEW.kind],
    verbs: ["create"],
    reason:
      "checks whether the author of a replica cluster or a clone may edit its source in another namespace. Nothing is stored",
  },
];

interface KindLocation {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
}

/** The part of lib/kube/client.ts that admission uses. */
export interface AdmissionKubeClient {
  /** Returns undefined if the object does not exist. */
  get(ref: KindLocation & { readonly name: string }, maxBytes: number): Promise<unknown>;
  list(
    query: KindLocation & {
      readonly labels?: Readonly<Record<string, string>>;
      readonly maxItems: number;
      readonly maxBytes: number;
    },
  ): Promise<readonly unknown[]>;
  create?(object: KindLocation & { readonly metadata: { readonly name: string } }): Promise<unknown>;
  /** Reads a non-resource path, such as /version. */
  read?(path: string): Promise<unknown>;
}

/** Larger results count as unknown. The limits let many concurrent requests fit into 512 MiB. */
const MAX_LIST_ITEMS = 500;
const MAX_RESPONSE_BYTES = { list: 2 ** 20, object: 2 ** 18 } as const;

const locateKind = (kind: string, namespace: string | undefined): KindLocation => ({
  apiVersion: ADMISSION_PERMISSIONS.find(({ kinds }) => kinds.includes(kind))?.apiVersion ?? API_VERSION,
  kind,
  ...(namespace !== undefined && { namespace }),
});

/** Creates the client on first use. */
export function createApiServerSource(createClient: () => AdmissionKubeClient): AdmissionDataSource {
  let cachedClient: AdmissionKubeClient | undefined;
  const getClient = (): AdmissionKubeClient => (cachedClient ??= createClient());
  return {
    get: async (kind, namespace, name) =>
      (await getClient().get({ ...locateKind(kind, namespace), name }, MAX_RESPONSE_BYTES.object)) ?? null,
    list: async (kind, namespace, cluster) => {
      const labels = cluster !== undefined && { labels: { [LABEL.cluster]: cluster } };
      const limits = { maxItems: MAX_LIST_ITEMS, maxBytes: MAX_RESPONSE_BYTES.list };
      return getClient()
        .list({ ...locateKind(kind, namespace), ...labels, ...limits })
        .catch((error: unknown) => {
          // The kind's CRD is not installed.
          if ((error as { readonly status?: number }).status === 404) return [];
          throw error;
        });
    },
    version: async () => getClient().read?.("/version"),
    mayEditCluster: async ({ username: user, uid, groups, extra }, namespace, name) => {
      const [group] = API_VERSION.split("/");
      const resourceAttributes = { group, resource: "mysqlclusters", verb: "patch", namespace, name };
      const spec = { user, uid, groups, extra, resourceAttributes };
      const review = { ...REVIEW, metadata: { name: "", namespace }, spec };
      const response = (await getClient().create?.(review)) as { status?: { allowed?: boolean } } | undefined;
      return response?.status?.allowed;
    },
  };
}
