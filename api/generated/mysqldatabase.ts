// Generated from crds/mysqldatabase.yaml by `npm run generate`. Do not edit.

/** Desired state of the database. */
export interface MySQLDatabaseSpec {
  /** Name of the MySQLCluster. Immutable. */
  readonly cluster: string;
  /** Namespace of the MySQLCluster. Defaults to this object's namespace. A cluster in another namespace must list this namespace in allowedNamespaces. Immutable. */
  readonly clusterNamespace?: string;
  /** Name of the database in MySQL: up to 64 letters, digits, _, - and $. The names mysql, sys, information_schema, performance_schema and porpoise* are reserved. Defaults to metadata.name. Immutable. */
  readonly name?: string;
  /** Default character set for new tables, such as utf8mb4. Defaults to the server's setting. Existing tables are not converted. */
  readonly charset?: string;
  /** Default collation for new tables, such as utf8mb4_0900_ai_ci. Defaults to the character set's default collation. Existing tables are not converted. */
  readonly collation?: string;
  /** If true, new tables are encrypted regardless of the SQL statement. Requires the cluster's spec.encryption, which already encrypts all databases. Default: false. */
  readonly encrypted?: boolean;
  /** If true, all changes to the database are rejected, for example during a migration. Default: false. */
  readonly readOnly?: boolean;
  /** present creates the database and keeps it in sync with this spec. absent drops the database and all its tables, regardless of deletionPolicy. Default: "present". */
  readonly ensure?: "present" | "absent";
  /** If true, Porpoise takes over an existing database of the same name. Otherwise that database is left unchanged and Ready is False. Default: false. */
  readonly adopt?: boolean;
  /** Whether deleting this object drops the database and all its tables. Default: "retain". */
  readonly deletionPolicy?: "retain" | "delete";
}

export interface MySQLDatabaseStatusConditionsItem {
  /** Condition type: Ready or Stalled. */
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

/** Observed state of the database. Read-only. */
export interface MySQLDatabaseStatus {
  /** Current phase. The conditions give details. */
  readonly phase?: "Pending" | "Ready" | "Failed" | "Deleting";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the database. */
  readonly conditions?: readonly MySQLDatabaseStatusConditionsItem[];
  /** Name of the database in MySQL. */
  readonly name?: string;
  /** On a replica cluster: the source cluster, which manages the database until a promotion. */
  readonly replicatedFrom?: string;
  /** On a replica cluster: the source's MySQLDatabase, as namespace/name, from which this one takes over in a promotion. */
  readonly counterpart?: string;
}

/** MySQLDatabaseSpec with the schema's defaults filled in. */
export interface DefaultedMySQLDatabaseSpec extends MySQLDatabaseSpec {
  readonly encrypted: NonNullable<MySQLDatabaseSpec["encrypted"]>;
  readonly readOnly: NonNullable<MySQLDatabaseSpec["readOnly"]>;
  readonly ensure: NonNullable<MySQLDatabaseSpec["ensure"]>;
  readonly adopt: NonNullable<MySQLDatabaseSpec["adopt"]>;
  readonly deletionPolicy: NonNullable<MySQLDatabaseSpec["deletionPolicy"]>;
}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLDatabaseDefaults = {
  encrypted: false,
  readOnly: false,
  ensure: "present",
  adopt: false,
  deletionPolicy: "retain",
} as const;
