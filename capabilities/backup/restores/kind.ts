/** Defines MySQLRestore as a record kind. */
import { CLEANUP_FINALIZER } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { MYSQLUSER_KIND } from "../../../api/kinds/mysqluser";
import { API_VERSION } from "../../../api/kinds/names";
import type { ValidationProblem } from "../../../api/kinds/problem";
import type { RbacPermission } from "../../../api/kinds/permissions";
import { withoutThirdPartyMetadata } from "../../../lib/kube/trim";
import type { RecordKindDefinition } from "../../core/records/kind";
import type { OpenRecordIndex } from "../../core/records/openRecords";
import { REQUEST_HISTORY_PERMISSION } from "../../core/records/requestHistory";
import type { ClusterRecordStore } from "../../core/records/store";
import { buildFinishedRestoreStatus } from "./status";

/** Repeats the admission webhook's validation of a restore against its cluster. */
export type RestoreValidator = (restore: MySQLRestore, cluster: MySQLCluster) => readonly ValidationProblem[];

export interface RestoreReconcilerDependencies {
  readonly open: OpenRecordIndex<MySQLRestore>;
  readonly rules: RestoreValidator;
}

export type RestoreRecordStore = ClusterRecordStore<MySQLRestore>;

const FINAL_PHASES = ["Accepted", "Reverted", "Failed"];
const IN_PROGRESS_PHASES = ["Preparing", "Replaying", "Swapping", "AwaitingConclusion"];

export const RESTORE_RECORD_KIND: RecordKindDefinition<MySQLRestore> = {
  kind: MYSQLRESTORE_KIND,
  isEnded: ({ status }) => FINAL_PHASES.includes(status?.phase ?? ""),
  isDisruptive: true,
  isHeld: isRestoreAwaitingCleanup,
  getOutcomeDetails: ({ status }) => ({ endTime: status?.endTime }),
  buildRecreatedStatus: (restore, { phase, message }, now) =>
    buildFinishedRestoreStatus(
      restore,
      { phase: phase === "Accepted" || phase === "Reverted" ? phase : "Failed", why: "Refused", message },
      now,
    ),
  trim: (object) => withoutThirdPartyMetadata(object as MySQLRestore),
};

export const RESTORE_PERMISSIONS: readonly RbacPermission[] = [
  REQUEST_HISTORY_PERMISSION,
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLRESTORE_KIND],
    verbs: ["get", "list", "watch", "patch"],
    why: "runs restores, and removes the finalizer of a deleted restore after cleaning up",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLRESTORE_KIND],
    part: "status",
    verbs: ["patch"],
    why: "reports progress and result",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLUSER_KIND],
    verbs: ["get", "create", "delete"],
    why: "creates and removes the temporary account that restores individual databases",
  },
  {
    apiVersion: "v1",
    kinds: ["Node"],
    verbs: ["list"],
    why: "fails a restore whose volumes no single node can attach. Optional",
  },
  {
    apiVersion: "v1",
    kinds: ["PersistentVolume"],
    verbs: ["get"],
    why: "finds the nodes that can attach a restore's volumes. Optional",
  },
];

/** Returns whether the restore has started and is not concluded yet. */
export const isRestoreInProgress = ({ status }: Pick<MySQLRestore, "status">): boolean =>
  IN_PROGRESS_PHASES.includes(status?.phase ?? "");

/** Returns whether the restore is deleted but still has the controller's finalizer. */
export function isRestoreAwaitingCleanup({ metadata }: Pick<MySQLRestore, "metadata">): boolean {
  return metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(CLEANUP_FINALIZER);
}
