/** Builds the Kubernetes objects that a user, or Kubernetes itself, would create. */
import {
  ANNOTATION,
  buildClusterLabels,
  CLEANUP_FINALIZER,
  LABEL,
  MANAGER_NAME,
} from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { RestoreTarget } from "../../../api/wire/backups";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import type { FakeKube } from "../../kit/controller/fakes";
import type { BackupTemplate, RestoreKind, ScheduleSettings } from "./steps";

export const NAMESPACE = "retail";
export const GUEST_NAMESPACE = "guest";
export const CLUSTER_KEY = `${NAMESPACE}/shop`;
export const STORE = { name: "main", s3: { bucket: "backups" } } as const;

export const findCluster = (kube: FakeKube): MySQLCluster | undefined =>
  kube.find(`MySQLCluster ${CLUSTER_KEY}`);

export const findSchedule = (kube: FakeKube): MySQLBackupSchedule =>
  kube.find<MySQLBackupSchedule>(`MySQLBackupSchedule ${NAMESPACE}/regular`)!;

const formatDays = (days: number | undefined): string | undefined => (days === undefined ? days : `${days}d`);

export const buildClusterSpec = (keepDays: number | undefined): MySQLCluster["spec"] => ({
  allowedNamespaces: [GUEST_NAMESPACE],
  backup: { stores: [STORE], archive: { enabled: keepDays !== undefined, keep: formatDays(keepDays) } },
});

export const buildCluster = (keepDays: number | undefined): MySQLCluster => ({
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  metadata: { name: "shop", namespace: NAMESPACE },
  spec: buildClusterSpec(keepDays),
});

const METHOD_FIELDS = {
  full: { method: "clone" },
  differential: { method: "clone", type: "differential" },
  snapshot: { method: "snapshot" },
  dump: { method: "dump" },
  "partial dump": { method: "dump", databases: ["small"] },
} as const;

const buildTemplate = ({ method, expiresDays }: BackupTemplate) => ({
  ...METHOD_FIELDS[method],
  ...(expiresDays !== undefined && { expires: formatDays(expiresDays) }),
});

export function buildSchedule({ cron, keep, template, suspend }: ScheduleSettings): MySQLBackupSchedule {
  const { forDays, ...counts } = keep;
  return {
    apiVersion: API_VERSION,
    kind: "MySQLBackupSchedule",
    metadata: { name: "regular", namespace: NAMESPACE },
    spec: {
      cluster: "shop",
      schedule: cron,
      immediate: true,
      suspend,
      keep: { ...counts, ...(forDays !== undefined && { for: formatDays(forDays) }) },
      template: buildTemplate(template),
    },
  };
}

export const buildBackup = (name: string, namespace: string, template: BackupTemplate): MySQLBackup => ({
  apiVersion: API_VERSION,
  kind: "MySQLBackup",
  metadata: { name, namespace, labels: { [LABEL.cluster]: "shop" }, finalizers: [CLEANUP_FINALIZER] },
  spec: { cluster: "shop", clusterNamespace: NAMESPACE, ...buildTemplate(template) },
});

export const buildVolumeSnapshot = (name: string): KubeObject => ({
  apiVersion: "snapshot.storage.k8s.io/v1",
  kind: "VolumeSnapshot",
  metadata: { name, namespace: NAMESPACE, labels: { [LABEL.managedBy]: MANAGER_NAME } },
});

/** Returns the object that requests the restore. A restore test has none, only the status of its schedule. */
export function buildRestoreRequests(
  kind: RestoreKind,
  source: { backup: string; to: RestoreTarget },
): KubeObject[] {
  const metadata = { name: "restored", namespace: NAMESPACE };
  const requests = {
    "in-place restore": [
      {
        kind: "MySQLRestore",
        spec: { cluster: "shop", confirm: "shop", ...source },
        status: { phase: "Preparing" },
      },
    ],
    "restore into a new cluster": [{ kind: "MySQLCluster", spec: { bootstrap: { restore: source } } }],
    "restore test": [],
  };
  return requests[kind].map((request) => ({ apiVersion: API_VERSION, metadata, ...request }));
}

/** The pod of a Job that restores the backup at `path`. */
export const buildRestorePod = (path: string, kind: RestoreKind): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: {
    name: "restore",
    namespace: NAMESPACE,
    labels: {
      ...buildClusterLabels(
        kind === "restore into a new cluster" ? "restored" : "shop",
        kind === "restore test" ? "restore-test" : "restore",
      ),
      "batch.kubernetes.io/job-name": "restore",
    },
    annotations: { [ANNOTATION.job]: JSON.stringify({ store: { kind: "s3" }, data: "/data", path }) },
  },
  status: { phase: "Running" },
});
