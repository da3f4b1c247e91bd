/** Defines MySQLRestore as a record kind. */
import { FINALIZER } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { MYSQLUSER_KIND } from "../../../api/kinds/mysqluser";
import { API_VERSION } from "../../../api/kinds/names";
import type { Problem } from "../../../api/kinds/problem";
import type { Right } from "../../../api/kinds/rights";
import { withOwnWords } from "../../../kube/trim";
import type { RecordKind } from "../../records/kind";
import type { OpenRecords } from "../../records/openRecords";
import type { RecordStore } from "../../records/store";

/** Repeats the admission webhook's validation of a restore against its cluster. */
export type RestoreRules = (restore: MySQLRestore, cluster: MySQLCluster) => readonly Problem[];

export interface Restores {
  readonly open: OpenRecords<MySQLRestore>;
  readonly rules: RestoreRules;
}

export type RestoreStore = RecordStore<MySQLRestore>;

const ENDED = ["Accepted", "Reverted", "Failed"];
const BEGUN = ["Preparing", "Replaying", "Swapping", "AwaitingConclusion"];

export const RESTORES: RecordKind<MySQLRestore> = {
  kind: MYSQLRESTORE_KIND,
  isEnded: ({ status }) => ENDED.includes(status?.phase ?? ""),
  isHeld,
  trim: (object) => withOwnWords(object as MySQLRestore),
};

export const RIGHTS: readonly Right[] = [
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
];

/** Returns whether the restore has started and is not concluded yet. */
export const isBegun = ({ status }: Pick<MySQLRestore, "status">): boolean =>
  BEGUN.includes(status?.phase ?? "");

/** Returns whether the restore is deleted but still has the controller's finalizer. */
export function isHeld({ metadata }: Pick<MySQLRestore, "metadata">): boolean {
  return metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(FINALIZER);
}
