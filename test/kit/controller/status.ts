/** Computes a cluster's status and events from all test reconcilers, as a reconcile does. */
import { BackupHistoryCache } from "../../../capabilities/backup/backups/historyCache";
import { createOpenBackupIndex } from "../../../capabilities/backup/backups/reconciler";
import { createTestReconcilers } from "./reconcilers";
import type { DefaultedCluster } from "../../../capabilities/core/cluster/cluster";
import type { ObservedClusterState } from "../../../capabilities/core/reconciler/observed";
import { buildStatusChangeEvents as eventsBy } from "../../../capabilities/core/status/events";
import type { ClusterStatus } from "../../../capabilities/core/reconciler/statusFacts";
import {
  buildClusterStatus as statusBy,
  type ClusterStatusInput,
} from "../../../capabilities/core/status/status";

const BACKUPS = {
  openRecords: createOpenBackupIndex(),
  historyCache: new BackupHistoryCache(),
  validate: () => [],
};
const RECONCILERS = createTestReconcilers({ backups: BACKUPS });

export const computeTestClusterStatus = (
  cluster: DefaultedCluster,
  input: ClusterStatusInput,
): ClusterStatus => statusBy(RECONCILERS, cluster, input);

export const computeTestClusterEvents = (
  before: ClusterStatus | undefined,
  after: ClusterStatus,
  observed: Partial<ObservedClusterState>,
) => eventsBy(RECONCILERS, { before, after, observed });
