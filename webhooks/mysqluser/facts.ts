import type { MySQLUser } from "../../api/kinds/mysqluser";
import type { ReferencedClusterFacts } from "../common/cluster";

export interface UserAdmissionFacts extends ReferencedClusterFacts {
  /** Other users of the same cluster. */
  readonly siblings?: readonly MySQLUser[];
  /** If the user needs the binlog Service: the name of that Service, while it belongs to something else. */
  readonly takenService?: string;
}
