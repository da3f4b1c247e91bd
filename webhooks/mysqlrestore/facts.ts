import type { BackupResourceView } from "../../api/plan/bootstrapSource";
import type { ReferencedClusterFacts } from "../common/cluster";
import type { LookupResult } from "../common/reader";

export interface RestoreAdmissionFacts extends ReferencedClusterFacts {
  /** The MySQLBackup named in spec.backup, or null if it does not exist. */
  readonly backup?: LookupResult<BackupResourceView>;
}
