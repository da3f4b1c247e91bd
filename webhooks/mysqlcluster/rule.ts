/** What every rule sees, and what it answers. Rules are pure; facts are read by the rim beforehand. */
import type { Approval, Target } from "../../api/kinds/access";
import type { KnownBackup } from "../../api/plan/firstData";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Problem } from "../../api/kinds/problem";

/**
 * Facts of the Kubernetes cluster. One that could not be read is absent, and an absent fact never refuses.
 */
export interface Facts {
  /** The StorageClass the volumes are of, where its growth matters. */
  readonly storageClass?: { readonly name: string; readonly expandable: boolean };
  /** What the cluster names and is known not to be there. */
  readonly missing?: readonly {
    readonly kind: string;
    readonly name: string;
    /** Absent: the cluster's own. */
    readonly namespace?: string;
  }[];
  /** Clusters of the same namespace that may have a Service of a name which the change brings. */
  readonly neighbours?: readonly Pick<MySQLCluster, "metadata" | "spec">[];
  /** The clusters and stores that this one names with a namespace, by "kind namespace/name". */
  readonly targets?: Readonly<Record<string, Target>>;
  /** What the author of this request has approved. */
  readonly approvals?: readonly Approval[];
  /** Of a new cluster that begins with one: that, and others which are newer perhaps. */
  readonly backups?: readonly KnownBackup[];
  /** When it is asked. */
  readonly now?: Date;
  /** Nothing is written: somebody wants to know what would be. */
  readonly isDryRun?: boolean;
  /** Minor version of Kubernetes, where CPU and memory change. */
  readonly kubernetesMinor?: number;
  /** Repository of the engine image, as the controller has it: spec.image may name the same image. */
  readonly mysqlImage?: string;
}

/**
 * A request as the rules see it. `previous` is absent at creation; in the controller's re-check it is what
 * exists.
 */
export interface Change {
  readonly next: MySQLCluster;
  readonly previous?: MySQLCluster;
  readonly facts: Facts;
}

export type Rule = (change: Change) => readonly Problem[];
