/** The Kubernetes objects that the MySQLRestore rules need. */
import type { KnownBackup } from "../../api/plan/firstData";
import type { ClusterFacts } from "../common/cluster";
import type { Fact } from "../common/reader";

export interface RestoreFacts extends ClusterFacts {
  /** The MySQLBackup named in spec.backup, or null if it does not exist. */
  readonly backup?: Fact<KnownBackup>;
}
