// Generated from crds/mysqluser.yaml by `npm run generate`. Do not edit.

/** Secret with a password that you supply. If unset, Porpoise generates a password and stores it in the Secret <name>-mysql. */
export interface MySQLUserSpecPassword {
  /** Name of a Secret in the same namespace. */
  readonly secretName: string;
  /** Key in the Secret that holds the password. Default: "password". */
  readonly key?: string;
}

export interface MySQLUserSpecGrantsItem {
  /** Privilege level: shop.* for a database, shop.orders for a table, or *.* for global privileges. */
  readonly scope: string;
  /** MySQL privileges, such as SELECT or REPLICATION CLIENT. Privileges that can bypass fencing (SUPER and the dynamic privileges that replace it) are rejected. */
  readonly privileges?: readonly string[];
  /** Predefined set of privileges. readOnly and readWrite give access to data. owner adds DDL on a database. monitor is for exporters, and cdc for change data capture clients. admin has root's privileges, but can grant them only with grantOption. monitor, cdc and admin require global scope. */
  readonly preset?: "readOnly" | "readWrite" | "owner" | "monitor" | "cdc" | "admin";
  /** Whether the account may grant these privileges to others. Defaults to false. */
  readonly grantOption?: boolean;
}

/** Resource limits and session limits of the account. A count that is 0 or unset is unlimited. See docs/session-limits.md for the times. */
export interface MySQLUserSpecLimits {
  /** Maximum number of concurrent connections. */
  readonly connections?: number;
  /** Maximum number of statements per hour. */
  readonly queriesPerHour?: number;
  /** Maximum number of data-modifying statements per hour. */
  readonly updatesPerHour?: number;
  /** Maximum number of logins per hour. */
  readonly connectionsPerHour?: number;
  /** Running time after which a statement is cancelled, or none. Defaults to the cluster's limits.statementTime. */
  readonly statementTime?: number | string;
  /** Idle time after which a connection with an open transaction is closed, or none. Defaults to the cluster's limits.idleTransaction. */
  readonly idleTransaction?: number | string;
  /** The times above that only produce events and metrics. The cluster's value then still applies. */
  readonly reportOnly?: readonly ("statementTime" | "idleTransaction")[];
  /** If true, no session limit ends the account's sessions. Defaults to false. */
  readonly exempt?: boolean;
}

/** Desired state of the account. */
export interface MySQLUserSpec {
  /** Name of the MySQLCluster. Immutable. */
  readonly cluster: string;
  /** Namespace of the MySQLCluster. Defaults to this object's namespace. A cluster in another namespace must list this namespace in allowedNamespaces. Immutable. */
  readonly clusterNamespace?: string;
  /** Name of the account in MySQL: up to 32 letters, digits, dots, _, - and $. The names root, mysql.* and porpoise* are reserved. Defaults to metadata.name. Immutable. */
  readonly name?: string;
  /** Hosts from which the user may connect, in MySQL's format: %, 10.1.%, 10.1.0.0/255.255.0.0, app.example.com. Each is a separate account with the same password and grants. Default: ["%"]. */
  readonly hosts?: readonly string[];
  /** Secret with a password that you supply. If unset, Porpoise generates a password and stores it in the Secret <name>-mysql. */
  readonly password?: MySQLUserSpecPassword;
  /** Rotation interval for a generated password, such as 90d. The previous password remains valid for the cluster's passwords.overlap. If unset, the cluster's passwords.rotate applies. */
  readonly rotate?: string;
  /** TLS requirement of the account. ssl requires an encrypted connection. x509 requires a client certificate from the cluster's CA. Default: "none". */
  readonly require?: "none" | "ssl" | "x509";
  /** If true, Porpoise issues and renews a client certificate in the Secret <name>-client. Default: false. */
  readonly clientCertificate?: boolean;
  /** Privileges of the account. All other privileges are revoked. Each entry sets either privileges or preset. */
  readonly grants?: readonly MySQLUserSpecGrantsItem[];
  /** How the account reads the binary log. gateway allows only the binlog Service. direct allows every instance and file positions, but delivers transactions that a failover can discard. Defaults to gateway, except that an existing account keeps its direct access while it uses it. See docs/cdc.md. */
  readonly binlogAccess?: "gateway" | "direct";
  /** MySQL roles granted to the account and activated at login. The reserved account names cannot be used. */
  readonly roles?: readonly string[];
  /** Resource limits and session limits of the account. A count that is 0 or unset is unlimited. See docs/session-limits.md for the times. */
  readonly limits?: MySQLUserSpecLimits;
  /** If true, the account is locked and its sessions are ended. It keeps its password. Default: false. */
  readonly locked?: boolean;
  /** present creates the account and keeps it in sync with this spec. absent drops the account, regardless of deletionPolicy, and discards its generated password and client certificate. Default: "present". */
  readonly ensure?: "present" | "absent";
  /** If true, Porpoise takes over an existing account of the same name and replaces its password and grants. Otherwise that account is left unchanged and Ready is False. Default: false. */
  readonly adopt?: boolean;
  /** What deleting this object does to the account. delete drops it. lock locks it until the object is created again, and retain leaves it unchanged. Both keep its password and its Secrets. Default: "delete". */
  readonly deletionPolicy?: "delete" | "lock" | "retain";
}

export interface MySQLUserStatusConditionsItem {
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

/** Reference to the same Secret for the Service Binding specification. */
export interface MySQLUserStatusBinding {
  /** Name of the Secret. */
  readonly name?: string;
}

/** Observed state of the account. Read-only. */
export interface MySQLUserStatus {
  /** Current phase. The conditions give details. */
  readonly phase?: "Pending" | "Ready" | "Failed" | "Deleting";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the account. */
  readonly conditions?: readonly MySQLUserStatusConditionsItem[];
  /** Name of the account in MySQL. */
  readonly name?: string;
  /** On a replica cluster: the source cluster, which manages the account until a promotion. */
  readonly replicatedFrom?: string;
  /** The generation of a spec that allows more than the account has at the source cluster. After a promotion, the account is locked until the spec changes. */
  readonly outdatedGeneration?: number;
  /** On a replica cluster: the source has not had the account since this resource was created, or since its removal there was noticed. */
  readonly notAtSource?: boolean;
  /** On a replica cluster: the source's MySQLUser, as namespace/name, from which this one takes over in a promotion. */
  readonly counterpart?: string;
  /** Hosts for which the account exists. */
  readonly hosts?: readonly string[];
  /** Grants that give no access yet, because their table does not exist. */
  readonly waitingGrants?: readonly string[];
  /** Views, routines, triggers and events for which a removed account is kept as their definer. */
  readonly keptDefiners?: readonly string[];
  /** Views, routines, triggers and events that the account defines and lacks the privileges to run. */
  readonly brokenObjects?: readonly string[];
  /** Name of the Secret with the connection details. */
  readonly secret?: string;
  /** Time of the last password change. */
  readonly passwordChangedAt?: string;
  /** The last value of the annotation porpoise.dev/compromised for which MySQL has discarded the passwords. */
  readonly compromisedAt?: string;
  /** Reference to the same Secret for the Service Binding specification. */
  readonly binding?: MySQLUserStatusBinding;
}

/** MySQLUserSpec with the schema's defaults filled in. */
export interface DefaultedMySQLUserSpec extends MySQLUserSpec {
  readonly hosts: NonNullable<MySQLUserSpec["hosts"]>;
  readonly require: NonNullable<MySQLUserSpec["require"]>;
  readonly clientCertificate: NonNullable<MySQLUserSpec["clientCertificate"]>;
  readonly locked: NonNullable<MySQLUserSpec["locked"]>;
  readonly ensure: NonNullable<MySQLUserSpec["ensure"]>;
  readonly adopt: NonNullable<MySQLUserSpec["adopt"]>;
  readonly deletionPolicy: NonNullable<MySQLUserSpec["deletionPolicy"]>;
}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLUserDefaults = {
  hosts: ["%"],
  require: "none",
  clientCertificate: false,
  locked: false,
  ensure: "present",
  adopt: false,
  deletionPolicy: "delete",
} as const;
