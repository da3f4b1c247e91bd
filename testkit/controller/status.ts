/** Computes a cluster's status and events from all test reconcilers, as a reconcile does. */
import { BackupBook } from "../../capabilities/backup/copies/book";
import { openBackupsBy } from "../../capabilities/backup/copies/reconciler";
import { createTestReconcilers } from "./reconcilers";
import type { Cluster } from "../../capabilities/cluster/cluster";
import type { Observed } from "../../capabilities/run/observed";
import { eventsOf as eventsBy } from "../../capabilities/run/status/events";
import type { Status } from "../../capabilities/run/status/facts";
import { statusOf as statusBy, type StatusInput } from "../../capabilities/run/status/status";

const BACKUPS = { open: openBackupsBy(), book: new BackupBook(), rules: () => [] };
const RECONCILERS = createTestReconcilers({ backups: BACKUPS });

export const statusOf = (cluster: Cluster, input: StatusInput): Status =>
  statusBy(RECONCILERS, cluster, input);

export const eventsOf = (before: Status | undefined, after: Status, observed: Partial<Observed>) =>
  eventsBy(RECONCILERS, { before, after, observed });
