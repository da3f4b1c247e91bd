// Generated from crds/mysqlreadpool.yaml by `npm run generate`. Do not edit.

/** The pool and its desired size. */
export interface MySQLReadPoolSpec {
  /** Name of the MySQLCluster, in this namespace. Immutable. */
  readonly cluster: string;
  /** Name of the pool in the cluster's spec.readReplicas. Immutable. */
  readonly pool: string;
  /** Number of instances in the pool. Omit it from your manifests if an autoscaler manages it. Default: 1. */
  readonly instances?: number;
}

export interface MySQLReadPoolStatusConditionsItem {
  /** Condition type: Ready. */
  readonly type: string;
  /** Status of the condition: True, False or Unknown. */
  readonly status: "True" | "False" | "Unknown";
  /** Machine-readable reason for the condition's status. */
  readonly reason: string;
  /** Human-readable explanation of the condition's status. */
  readonly message: string;
  /** Time at which the condition's status last changed. */
  readonly lastTransitionTime: string;
  /** The metadata.generation that this condition describes. */
  readonly observedGeneration?: number;
}

/** Observed state of the pool. Read-only. */
export interface MySQLReadPoolStatus {
  /** Current phase. The conditions give details. */
  readonly phase?: "Scaling" | "Ready" | "Waiting";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the pool. */
  readonly conditions?: readonly MySQLReadPoolStatusConditionsItem[];
  /** Current number of instances. */
  readonly instances?: number;
  /** Label selector of the pool's pods. */
  readonly selector?: string;
}

/** MySQLReadPoolSpec with the schema's defaults filled in. */
export interface DefaultedMySQLReadPoolSpec extends MySQLReadPoolSpec {
  readonly instances: NonNullable<MySQLReadPoolSpec["instances"]>;
}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLReadPoolDefaults = {
  instances: 1,
} as const;
