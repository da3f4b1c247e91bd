/** MySQLRestores as records: which of them are open, and how they stand. */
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

/** What is wrong with this restore of this cluster: the webhooks' rules again. */
export type RestoreRules = (restore: MySQLRestore, cluster: MySQLCluster) => readonly Problem[];

/** What the controller knows of restores in place. */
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
    why: "carries each out once; releases deleted ones when it has tidied up after them",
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
    why: "creates one of its own while single databases are restored, and removes it",
  },
];

/** Whether something was done for it that is not concluded. */
export const isBegun = ({ status }: Pick<MySQLRestore, "status">): boolean =>
  BEGUN.includes(status?.phase ?? "");

/** Deleted, and waits for us to tidy up after it. */
export function isHeld({ metadata }: Pick<MySQLRestore, "metadata">): boolean {
  return metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(FINALIZER);
}
