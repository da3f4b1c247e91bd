/** The input and output of MySQLCluster rules. Rules are pure functions, and facts are read beforehand. */
import type { AccessApproval, AccessTarget } from "../../api/kinds/access";
import type { BackupResourceView } from "../../api/plan/bootstrapSource";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { FieldPath, ValidationProblem } from "../../api/kinds/problem";
import type { DataClaim } from "../../api/plan/dataOrigin";
import type { ReferencedCluster } from "../common/cluster";

/** Information from Kubernetes. A fact that could not be read is absent and never causes a rejection. */
export interface ClusterAdmissionFacts {
  /** The StorageClass of the volumes, if they may grow. */
  readonly storageClass?: { readonly name: string; readonly expandable: boolean };
  /** Referenced objects that are known not to exist. */
  readonly missingObjects?: readonly {
    readonly kind: string;
    readonly name: string;
    /** Absent for the cluster's own namespace. */
    readonly namespace?: string;
  }[];
  /** Clusters in the same namespace whose Services could collide with a new Service. */
  readonly similarClusters?: readonly Pick<MySQLCluster, "metadata" | "spec">[];
  /** The clusters and stores that this one names with a namespace, by "kind namespace/name". */
  readonly accessTargets?: Readonly<Record<string, AccessTarget>>;
  /** The encrypted clusters that this unencrypted one replicates or clones, with the field that names them. */
  readonly encryptedSources?: readonly { readonly path: FieldPath; readonly name: string }[];
  /** What the author of this request has approved. */
  readonly approvals?: readonly AccessApproval[];
  /** If namespaces are removed from this cluster's lists: the clusters in them, and possibly others. */
  readonly losingAccess?: { readonly clusters: readonly MySQLCluster[]; readonly isComplete: boolean };
  /** If the series changes: the clusters that could be read, among which may be replica clusters. */
  readonly clusters?: readonly MySQLCluster[];
  /** For a new cluster that is restored, the selected backup and others that may be newer. */
  readonly backups?: readonly BackupResourceView[];
  /** The cluster that the selected backup was taken of. */
  readonly sourceCluster?: ReferencedCluster;
  /** For a new cluster, the data volumes that already have its name. */
  readonly retainedClaims?: readonly DataClaim[];
  /** If a proxy is added: the MySQLUsers that admit only some hosts, as "namespace/name". */
  readonly usersWithHosts?: readonly string[];
  /** The time of the request. */
  readonly now?: Date;
  readonly isDryRun?: boolean;
  /** Minor version of Kubernetes, if CPU or memory changes or the proxies run on every node. */
  readonly kubernetesMinor?: number;
  /** The controller's default MySQL image repository. spec.image may name the same image. */
  readonly mysqlImage?: string;
}

/**
 * The input of a rule. `previous` is absent on creation. When the controller revalidates, it describes the
 * cluster as it actually exists.
 */
export interface ClusterAdmissionChange {
  readonly next: MySQLCluster;
  readonly previous?: MySQLCluster;
  readonly facts: ClusterAdmissionFacts;
}

export type ClusterAdmissionRule = (change: ClusterAdmissionChange) => readonly ValidationProblem[];
