// Generated from crds/mysqloperation.yaml by `npm run generate`. Do not edit.

/** Of type switchover. */
export interface MySQLOperationSpecSwitchover {
  /** Instance that becomes primary, such as shop-2; the one furthest ahead when absent. */
  readonly to?: string;
}

/** Of type failover, when too few voters are left for an election. */
export interface MySQLOperationSpecFailover {
  /** Instance that becomes primary, such as shop-2. */
  readonly to: string;
  /** true accepts that commits this instance does not have are lost. Default: false. */
  readonly acceptDataLoss?: boolean;
}

/** Of type restart. */
export interface MySQLOperationSpecRestart {
  /** Instances to restart, such as shop-1; all when absent, the primary last after a switchover. */
  readonly instances?: readonly string[];
}

/** Of type rebuild. */
export interface MySQLOperationSpecRebuild {
  /** Instances whose data is created again, one after the other, such as shop-1. */
  readonly instances: readonly string[];
  /** Where the data comes from: another instance, or the last backup. Default: "clone". */
  readonly from?: "clone" | "backup";
  /** true gives up the instance's data although nobody else has all of it. Default: false. */
  readonly acceptLoss?: boolean;
}

/** Of type upgrade. */
export interface MySQLOperationSpecUpgrade {
  /** Version to upgrade to, such as 9.7.4. */
  readonly version: string;
  /** Engine image of that version, for a cluster that names its own; written with it. */
  readonly image?: string;
  /** true changes nothing, and lists the options, accounts and programs that stand in the way. Default: false. */
  readonly checkOnly?: boolean;
}

/** Of type reconfigure. */
export interface MySQLOperationSpecReconfigure {
  /** Options written to the cluster's spec.config, and put back when an instance does not come up with them. */
  readonly config: Readonly<Record<string, string | number | boolean>>;
}

/** Of type promote, of a cluster with replicaOf. */
export interface MySQLOperationSpecPromote {
  /** planned waits until everything has arrived; forced is for when the other cluster is lost. Default: "planned". */
  readonly mode?: "planned" | "forced";
  /** Of mode forced. true accepts that commits which have not arrived are lost; without it the operation only says which. */
  readonly acceptDataLoss?: boolean;
  /** Of a cluster with replicaOf.endpoints. true says whether it could take the writes, and does nothing. */
  readonly checkOnly?: boolean;
}

/** Of type rotate. */
export interface MySQLOperationSpecRotate {
  /** What is replaced: generated passwords; the certificates that the cluster's own CA signed; that CA, and them with it; or the master keys of an encrypted cluster, whose instances restart one by one. */
  readonly what: "passwords" | "certificates" | "ca" | "keyring";
  /** Accounts of MySQLUsers whose generated passwords are replaced; all of them when absent. */
  readonly accounts?: readonly string[];
  /** When the previous passwords stop working: auto, after the cluster's passwords.overlap; manual, when the next ones come. Default: "auto". */
  readonly discard?: "auto" | "manual";
}

/** Of type fence: mysqld is stopped and stays stopped, while its pod keeps running. */
export interface MySQLOperationSpecFence {
  /** Instances to fence, such as shop-1. */
  readonly instances: readonly string[];
}

/** Of type unfence. */
export interface MySQLOperationSpecUnfence {
  /** Instances that run again, such as shop-1. */
  readonly instances: readonly string[];
}

/** Of type verify. */
export interface MySQLOperationSpecVerify {
  /** Databases whose checksums are compared on all instances; all when absent. */
  readonly databases?: readonly string[];
}

/** What is done. Only cancel and ttl can be changed afterwards. */
export interface MySQLOperationSpec {
  /** Name of the MySQLCluster. Fixed at creation, as everything here but cancel and ttl. */
  readonly cluster: string;
  /** Namespace of the MySQLCluster; this one when absent. The cluster must admit this namespace in its allowedNamespaces. */
  readonly clusterNamespace?: string;
  /** switchover hands the primary over; restart restarts instances one by one; rebuild creates an instance's data again from the others; stop and start take all pods away and bring them back. Its details are in the block of the same name. */
  readonly type:
    | "switchover"
    | "failover"
    | "restart"
    | "rebuild"
    | "stop"
    | "start"
    | "upgrade"
    | "reconfigure"
    | "promote"
    | "rotate"
    | "fence"
    | "unfence"
    | "verify";
  /** Of type switchover. */
  readonly switchover?: MySQLOperationSpecSwitchover;
  /** Of type failover, when too few voters are left for an election. */
  readonly failover?: MySQLOperationSpecFailover;
  /** Of type restart. */
  readonly restart?: MySQLOperationSpecRestart;
  /** Of type rebuild. */
  readonly rebuild?: MySQLOperationSpecRebuild;
  /** Of type upgrade. */
  readonly upgrade?: MySQLOperationSpecUpgrade;
  /** Of type reconfigure. */
  readonly reconfigure?: MySQLOperationSpecReconfigure;
  /** Of type promote, of a cluster with replicaOf. */
  readonly promote?: MySQLOperationSpecPromote;
  /** Of type rotate. */
  readonly rotate?: MySQLOperationSpecRotate;
  /** Of type fence: mysqld is stopped and stays stopped, while its pod keeps running. */
  readonly fence?: MySQLOperationSpecFence;
  /** Of type unfence. */
  readonly unfence?: MySQLOperationSpecUnfence;
  /** Of type verify. */
  readonly verify?: MySQLOperationSpecVerify;
  /** When it begins. With window it waits until one of the cluster's maintenance.windows is open, and holds up no other operation meanwhile. Default: "now". */
  readonly at?: "now" | "window";
  /** Time after which it has failed, counted from its creation, with at window from its beginning; 7d at most, whatever it says. An operation that is still in the queue by then is not begun. Default: "1h". */
  readonly timeout?: number | string;
  /** How long after its end this record is deleted. Can be changed at any time. Default: "7d". */
  readonly ttl?: number | string;
  /** true restarts or rebuilds an instance although others do not serve, as long as a majority serves without it; fences one also where none does. For types restart, rebuild and fence. Default: false. */
  readonly force?: boolean;
  /** true removes it from the queue, or ends it where nothing is left half done. */
  readonly cancel?: boolean;
}

export interface MySQLOperationStatusConditionsItem {
  /** Complete or Failed. */
  readonly type: string;
  /** Whether it holds. */
  readonly status: "True" | "False" | "Unknown";
  /** Why, in one word. */
  readonly reason: string;
  /** Why, in a sentence. */
  readonly message: string;
  /** When status last changed. */
  readonly lastTransitionTime: string;
  /** metadata.generation it is about. */
  readonly observedGeneration?: number;
}

export interface MySQLOperationStatusStepsItem {
  /** What, such as restart shop-1. */
  readonly name: string;
  /** How far it has got. */
  readonly phase: "Pending" | "Running" | "Succeeded" | "Failed" | "Skipped";
  /** What it waits for or how it ended. */
  readonly message?: string;
  /** When it began. */
  readonly startTime?: string;
  /** When it ended. */
  readonly endTime?: string;
}

/** The act as it is. Written by Porpoise alone. */
export interface MySQLOperationStatus {
  /** How far it has got, in one word; the conditions say why. */
  readonly phase?: "Queued" | "Running" | "Succeeded" | "Failed" | "Cancelled";
  /** metadata.generation this status is about. */
  readonly observedGeneration?: number;
  /** The current state of the act, and since when. */
  readonly conditions?: readonly MySQLOperationStatusConditionsItem[];
  /** Steps done / steps, such as 1/3. */
  readonly progress?: string;
  /** What it consists of, in order. */
  readonly steps?: readonly MySQLOperationStatusStepsItem[];
  /** What it changes, as it was before: the primary, the fields that it wrote. */
  readonly before?: Readonly<Record<string, string>>;
  /** How it ended, in a sentence. */
  readonly result?: string;
  /** When it began. */
  readonly startTime?: string;
  /** When it ended. */
  readonly completionTime?: string;
  /** How long it took, such as 4s. */
  readonly duration?: string;
}

/** MySQLOperationSpec with the schema's defaults filled in. */
export interface DefaultedMySQLOperationSpec extends MySQLOperationSpec {
  readonly at: NonNullable<MySQLOperationSpec["at"]>;
  readonly timeout: NonNullable<MySQLOperationSpec["timeout"]>;
  readonly ttl: NonNullable<MySQLOperationSpec["ttl"]>;
  readonly force: NonNullable<MySQLOperationSpec["force"]>;
}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLOperationDefaults = {
  at: "now",
  timeout: "1h",
  ttl: "7d",
  force: false,
} as const;
