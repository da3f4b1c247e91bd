/** Computes a cluster's status and events from all test reconcilers, as a reconcile does. */
import { BackupHistoryCache } from "../../capabilities/backup/copies/book";
import { createOpenBackupIndex } from "../../capabilities/backup/copies/reconciler";
import { createTestReconcilers } from "./reconcilers";
import type { DefaultedCluster } from "../../capabilities/cluster/cluster";
import type { ObservedClusterState } from "../../capabilities/run/observed";
import { buildStatusChangeEvents as eventsBy } from "../../capabilities/run/status/events";
import type { ClusterStatus } from "../../capabilities/run/status/facts";
import {
  buildClusterStatus as statusBy,
  type ClusterStatusInput,
} from "../../capabilities/run/status/status";

const BACKUPS = { open: createOpenBackupIndex(), book: new BackupHistoryCache(), rules: () => [] };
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
