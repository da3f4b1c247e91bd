/** The Kubernetes objects that the MySQLUser rules need. */
import type { MySQLUser } from "../../api/kinds/mysqluser";
import type { ClusterFacts } from "../common/cluster";

export interface UserFacts extends ClusterFacts {
  /** Other users of the same cluster. */
  readonly siblings?: readonly MySQLUser[];
}
