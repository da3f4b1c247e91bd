/**
 * The rejections and advice listed in docs/admission.md. test/process/core/admission.test.ts checks the exact
 * messages against a real API server, and test/unit/docs/admissionTable.test.ts checks that none is missing.
 */

import { ACCOUNT_REJECTION_ROWS } from "./accountRows";
import { BACKUP_REJECTION_ROWS, RESTORE_REJECTION_ROWS } from "./backupRows";
import { GROUP_REPLICATION_REJECTION_ROWS } from "./groupReplication";
import { REPLICATION_SOURCE_REJECTION_ROWS } from "./replicationSources";
import { STORAGE_REJECTION_ROWS } from "./storageRows";

export interface AdmissionDocRow {
  /** Describes the request. `says` is the resulting message. */
  readonly what: string;
  readonly says: string;
  /** The value of the `porpoise.dev/allow` annotation that overrides the rule. */
  readonly waiver?: "quorum-loss" | "downgrade" | "shrink";
}

export const CLUSTER_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    what: "a long name",
    says: "metadata.name: must be a DNS label of at most 32 characters; got 41. Shorten it.",
  },
  {
    what: "a name that collides with another cluster's Service",
    says: "metadata.name: Service shop-primary belongs to cluster shop; got shop-primary. Choose a different value.",
  },
  {
    what: "a pool name that collides with another cluster's Service",
    says: "spec.readReplicas[0].name: Service shop-eu belongs to cluster shop-eu; got eu. Choose a different value.",
  },
  {
    what: "no instance, or more than 9",
    says: "spec.instances: must be 1 to 9; got 0. Set stopped: true to keep data without pods.",
  },
  {
    what: "removing voters while the quorum needs every reachable one",
    says: "spec.instances: 3 of 5 voters are reachable, and the quorum needs all of them; got 5 -> 3. Repair shop-0, shop-1 first.",
    waiver: "quorum-loss",
  },
  {
    what: "stopping or scaling in while a volume in use is [deleted](members.md#accidental-pvc-deletion)",
    says: "spec.stopped: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got true. Wait until StorageHealthy is True.",
  },
  {
    what: "a witness with an odd number of instances",
    says: "spec.witness: requires an even number of instances; got 3. Remove it, or set 2 or 4.",
  },
  {
    what: "an election timeout that is too short",
    says: "spec.failover.electionTimeout: must be 4 x heartbeat or more; got 300ms. Set 600ms.",
  },
  {
    what: "a malformed failover wait",
    says: "spec.failover.wait: must be a whole number of s, m or h; got 500ms. Use a value such as 30s.",
  },
  {
    what: "cross-zone acknowledgements with asynchronous replication",
    says: "spec.failover.zones: requires topology raft; got async. Remove it.",
  },
  {
    what: "the binlog Service with asynchronous replication",
    says: "spec.services.binlog: cannot protect consumers if a failover can lose committed transactions; got topology: async. Use topology: raft, or remove services.binlog and read from the primary.",
  },
  ...GROUP_REPLICATION_REJECTION_ROWS,
  ...REPLICATION_SOURCE_REJECTION_ROWS,
  ...STORAGE_REJECTION_ROWS,
  {
    what: "an invalid image catalog name",
    says: "spec.imageCatalog: must be the name of a ConfigMap; got Our Images. Use lowercase letters, digits, dashes and dots.",
  },
  {
    what: "a malformed delay between restarts",
    says: "spec.update.settle: must be a whole number of s, m or h; got 5 min. Use a value such as 5m.",
  },
  {
    what: "a malformed maintenance window duration",
    says: "spec.maintenance.windows.duration: must be a whole number of m or h; got 2 hrs. Use a value such as 2h.",
  },
  {
    what: "a malformed duration of running hours",
    says: "spec.maintenance.hours.duration: must be a whole number of m or h; got 12 hrs. Use a value such as 12h.",
  },
  {
    what: "a malformed slow query threshold",
    says: "spec.logs.slow.over: must be a whole number of ms or s; got 1m. Use a value such as 500ms.",
  },
  {
    what: "an option that `logs` also sets",
    says: "spec.config.long_query_time: is already controlled by spec.logs; got 2. Remove one of the two.",
  },
  {
    what: "a malformed scrape interval",
    says: "spec.monitoring.podMonitor.interval: must be a whole number of s, m or h; got 500ms. Use a value such as 30s.",
  },
  {
    what: "an unknown mysqld_exporter collector, unless you use a custom image",
    says: "spec.monitoring.exporter.collectors: unknown to mysqld_exporter; got info_schema.table. Use info_schema.tables.",
  },
  {
    what: "an exporter argument that Porpoise sets",
    says: "spec.monitoring.exporter.args: is managed by Porpoise; got --web.listen-address=:80. Remove it.",
  },
  {
    what: "an invalid threshold for automatic volume expansion",
    says: "spec.storage.autoGrow.at: must be 10% to 99%; got 100%. Use a value such as 80%.",
  },
  {
    what: "an invalid increment for automatic volume expansion",
    says: "spec.storage.autoGrow.by: must be a percentage or a size; got much. Use a value such as 20% or 50Gi.",
  },
  {
    what: "an invalid name for an extra volume",
    says: "spec.storage.extra.name: must be lowercase letters, digits and dashes; got Logs. Use a value such as logs.",
  },
  {
    what: "an invalid mount path for an extra volume",
    says: "spec.storage.extra.mountPath: must be a directory; got logs. Use a value such as /logs.",
  },
  {
    what: "changing the StorageClass of a single instance, which has no clone donor",
    says: "spec.storage.storageClass: requires rebuilding instances, but the cluster cannot tolerate an instance being down; got default -> fast. Set spec.instances: 3 first, or create a new cluster.",
  },
  {
    what: "a downgrade to an older MySQL series",
    says: "spec.version: cannot be downgraded; got 9.7 -> 8.4. Restore an 8.4 backup.",
  },
  {
    what: "a downgrade to an older patch release",
    says: "spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
    waiver: "downgrade",
  },
  {
    what: "an upgrade that skips a series",
    says: "spec.version: an upgrade cannot skip 8.4; got 8.0 -> 9.7. Upgrade to 8.4 first.",
  },
  {
    what: "an unknown series",
    says: "spec.version: is not a supported MySQL version; got 9.8. Supported versions: 8.0, 8.4, 9.7.",
  },
  {
    what: "an unknown patch release without `spec.image`",
    says: "spec.version: is not a supported MySQL version; got 9.7.99. Supported versions: 9.7, 9.7.4.",
  },
  {
    what: "a limit below the request",
    says: "spec.resources.limits.cpu: is below the request of 500m; got 250m. Set 500m or more, or lower the request.",
  },
  {
    what: "a label that belongs to Porpoise",
    says: "spec.pod.labels[porpoise.dev/role]: is reserved; got porpoise.dev/role. Choose a different value.",
  },
  {
    what: "a label that Kubernetes would reject",
    says: 'spec.inheritedMetadata.labels.chart: is not a valid label value; got 1.0+abc. Use up to 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.',
  },
  {
    what: "an environment variable that controls the agent or mysqld",
    says: "spec.pod.env[0].name: is reserved; got NODE_OPTIONS. Choose a different value.",
  },
  {
    what: "a change to an immutable field",
    says: "spec.storage.accessModes: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it.",
  },
  {
    what: "the deletion of a protected cluster",
    says: "shop has deletion protection enabled. Set spec.deletion.protect: false first.",
  },
  {
    what: "a field that would have no effect",
    says: 'spec.logs.resources: has no effect, because there is no logging sidecar; got {"limits":{"cpu":"1"}}. Remove it.',
  },
];

export const MALFORMED_VALUE_ROWS: readonly AdmissionDocRow[] = [
  {
    what: "an invalid size",
    says: "spec.storage.size: must be a size; got 200GB. Use a value such as 200Gi.",
  },
  {
    what: "an invalid CPU quantity",
    says: "spec.resources.requests.cpu: must be a number of cores; got 4 cores. Use a value such as 4 or 500m.",
  },
  {
    what: "a duration that is not in whole milliseconds or seconds",
    says: "spec.failover.heartbeat: must be a whole number of ms or s, up to 99999; got 0.2s. Use a value such as 150ms.",
  },
  {
    what: "a certificate lifetime that is not in hours or days",
    says: "spec.tls.duration: must be a whole number of h or d; got 3 months. Use a value such as 90d.",
  },
  {
    what: "a renewal period that is not in hours or days",
    says: "spec.tls.renewBefore: must be a whole number of h or d; got 3 months. Use a value such as 30d.",
  },
  {
    what: "a quotation mark among the symbols for passwords",
    says: "spec.passwords.symbols: may contain only !#%&*+,./:;<=>?@^_~-; got '. Remove the other characters.",
  },
  {
    what: "hours or years in a password policy",
    says: "spec.passwords.policy.lifetime: must be a whole number of days below 10000; got 12h. Use a value such as 180d.",
  },
  {
    what: "an invalid replication lag limit",
    says: "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 10 sec. Use a value such as 10s.",
  },
  {
    what: "an invalid replication delay",
    says: "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  },
  {
    what: "an upper-case pool name",
    says: "spec.readReplicas.name: must be lowercase letters, digits and dashes, starting with a letter; got EU. Choose another name.",
  },
  {
    what: "a name that points into another namespace",
    says: "spec.tls.secretName: must be a valid Kubernetes name; got ../../web/secrets/tls. Use lowercase letters, digits, dashes and dots.",
  },
  {
    what: "a malformed bucket, container, region or key name in a store",
    says: "spec.backup.stores[0].s3.bucket: is not a bucket name; got s3://shop. Give only the name, such as shop-mysql, and put folders in prefix.",
  },
  {
    what: "a host with a scheme, port or path",
    says: "spec.tls.sans[0]: is not a host name or IP address; got db.example.com:3306. Remove any scheme, port and path.",
  },
  {
    what: "a malformed client network",
    says: "spec.services.primary.sourceRanges[0]: is not a network in CIDR notation; got 10.0.0.1. Use a value such as 10.0.0.0/8, or 10.1.2.3/32 for one address.",
  },
  {
    what: "a pattern in a list of namespaces",
    says: 'spec.trustedNamespaces[0]: is not a namespace name; got team-*. List each namespace by name, or use "*" for all.',
  },
];

export const OPTION_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    what: "an option that Porpoise sets",
    says: "spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    what: "an option that MySQL does not have",
    says: "spec.config.innodb_log_file_size: unknown to MySQL 9.7.4. Use innodb_redo_log_capacity.",
  },
  {
    what: "a MySQL 8.0 option that a newer option overrides",
    says: "spec.config.expire_logs_days: has no effect. Use binlog_expire_logs_seconds.",
  },
  {
    what: "a value outside its range",
    says: "spec.config.max_connections: must be 1 to 100000; got 0. Set 1 or more.",
  },
  {
    what: "a percentage for an option that is not in bytes",
    says: "spec.config.sql_mode: is not a size, so it cannot be a percentage of memory; got 70%. Use a literal value.",
  },
  {
    what: "a value that exceeds the container's memory",
    says: "spec.config.innodb_buffer_pool_size: needs more than the container's memory of 16Gi; got 20G. Set 12G or less.",
  },
  {
    what: "a value that exceeds the volume's size",
    says: "spec.config.innodb_redo_log_capacity: leaves no space for data on the 10Gi volume; got 16G. Set 2560M or less.",
  },
  {
    what: "a value that loses commits, or locks out members or clients",
    says: "spec.config.innodb_flush_method: can lose commits in a power failure; got nosync. Set O_DIRECT.",
  },
  {
    what: "the same option twice",
    says: "spec.config.max_connections: is set twice with different spellings; got max-connections too. Remove one.",
  },
  {
    what: "a change to `lower_case_table_names`",
    says: "spec.config.lower_case_table_names: cannot be changed after creation. Migrate to a new cluster with replicaOf.endpoints, then promote it.",
  },
  {
    what: "an unknown character set, also in `bootstrap.init` or a MySQLDatabase",
    says: "spec.config.character_set_server: is not a MySQL character set; got utf-8. Use utf8mb4.",
  },
  {
    what: "an unknown collation, in the same places",
    says: "spec.collation: is not a MySQL collation; got utf8mb4_unicode_cs. Use utf8mb4_unicode_ci.",
  },
];

export const OPERATION_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    what: "an operation from a namespace that the cluster does not allow",
    says: "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
  },
  {
    what: "an operation on a missing cluster in another namespace",
    says: "spec.clusterNamespace: cluster platform/web does not exist. Create it first, with retail in spec.allowedNamespaces.",
  },
  {
    what: "a switchover to a member that cannot become the primary",
    says: "spec.switchover.to: is not a healthy voting replica; got shop-3. Choose shop-0 or shop-2.",
  },
  {
    what: "a switchover to the primary",
    says: "spec.switchover.to: is already the primary; got shop-1. Choose shop-0 or shop-2.",
  },
  {
    what: "a restart or rebuild of an unknown instance",
    says: "spec.restart.instances: not an instance of shop; got shop-7. Choose shop-0, shop-1 or shop-2.",
  },
  {
    what: "a rebuild of the primary",
    says: "spec.rebuild.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    what: "a rebuild of the last healthy instance",
    says: "spec.rebuild.instances: has the last healthy copy of the data; got shop-2. Repair another instance first.",
  },
  {
    what: "a rebuild of a voter that the quorum needs",
    says: "spec.rebuild.instances: 2 of 3 voters are reachable, and the quorum needs all of them; got shop-2. Repair shop-0 first.",
  },
  {
    what: "a rebuild of the only instance whose volume is not [deleted](members.md#accidental-pvc-deletion)",
    says: "spec.rebuild.instances: has the only volume that is not deleted; got shop-2. Wait until StorageHealthy is True.",
  },
  {
    what: "stopping while a volume in use is being deleted",
    says: "spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got stop. Wait until StorageHealthy is True.",
  },
  {
    what: "starting a running cluster",
    says: "spec.type: shop is not stopped; got start. Use restart to restart it.",
  },
  {
    what: "stopping a stopped cluster",
    says: "spec.type: shop is already stopped; got stop. Use start to start it.",
  },
  {
    what: "a block that belongs to another type",
    says: "spec.switchover: is valid only with type switchover; got restart. Remove it.",
  },
  {
    what: "a type without its block",
    says: "spec.rebuild: is required for type rebuild. Add the rebuild block.",
  },
  {
    what: "changing an existing operation",
    says: "spec.type: cannot be changed after creation. Create a new MySQLOperation.",
  },
  {
    what: "reverting `cancel`",
    says: "spec.cancel: a cancellation cannot be reverted. Create a new MySQLOperation.",
  },
  {
    what: "a failover while the cluster has a primary and a quorum",
    says: "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  },
  {
    what: "fencing the primary",
    says: "spec.fence.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    what: "an option that Porpoise sets",
    says: "spec.reconfigure.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    what: "accepting data loss in a planned promotion",
    says: "spec.promote.acceptDataLoss: applies only to mode forced; got planned. Remove it.",
  },
];

export const ADMISSION_ADVICE_ROWS: readonly AdmissionDocRow[] = [
  {
    what: "two instances",
    says: "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
  },
  {
    what: "automatic expansion on a StorageClass that does not support it",
    says: "advice: StorageClass fast does not allow volume expansion, so autoGrow has no effect.",
  },
  {
    what: "ephemeral storage",
    says: "advice: with storage.emptyDir, data is lost if 2 pods are deleted at the same time.",
  },
  {
    what: "an even number of instances",
    says: "advice: 4 voters tolerate only 1 failure, the same as 3. Use 3, 5, or a witness.",
  },
  {
    what: "a short termination grace period",
    says: "advice: MySQL may be killed after 30 s and need crash recovery. Set terminationGracePeriodSeconds: 60 or more.",
  },
  {
    what: "seconds written as minutes",
    says: "advice: config.wait_timeout is in seconds, and MySQL reads 10m as 10485760 seconds. Set 600.",
  },
  {
    what: "a value that Porpoise limits",
    says: "advice: Porpoise overrides config.replica_parallel_workers with 64: more workers delay every failover.",
  },
  {
    what: "an archive interval that is too long for the binary log expiry",
    says: "advice: binary logs may be deleted before they are archived. Use an interval of 15m or less.",
  },
  {
    what: "a reference to an object that does not exist yet",
    says: "advice: StorageClass slow does not exist. Porpoise will wait until it is created.",
  },
  {
    what: "a field that another tool manages",
    says: "advice: argocd manages spec.version and will revert this change. Change the source manifest instead.",
  },
  {
    what: "an operation on a cluster that may be created later",
    says: "advice: cluster shop does not exist. Porpoise will wait until it is created.",
  },
  {
    what: "an operation timeout above the maximum",
    says: "advice: timeout 999999d is capped at the maximum of 7d.",
  },
  {
    what: "running hours that were meant as a maintenance window",
    says: "advice: MySQL runs only during maintenance.hours. For a maintenance window, use maintenance.windows.",
  },
  {
    what: "months written as `m`",
    says: "advice: with keep.for 6m, a backup can be deleted when it is 6 minutes old. m means minutes; for months, write 180d.",
  },
  {
    what: "a disruption budget that does not protect the quorum",
    says: "advice: node drains may evict 2 of 3 voters at once, which stops writes. Set pdb.maxUnavailable: 1.",
  },
  {
    what: "an option that cancels a TLS setting",
    says: "advice: config.require_secure_transport overrides tls.required, so clients can connect without TLS. Remove it.",
  },
];

export const ALL_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  ...CLUSTER_REJECTION_ROWS,
  ...MALFORMED_VALUE_ROWS,
  ...OPTION_REJECTION_ROWS,
  ...OPERATION_REJECTION_ROWS,
  ...ACCOUNT_REJECTION_ROWS,
  ...BACKUP_REJECTION_ROWS,
  ...RESTORE_REJECTION_ROWS,
];
