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
  readonly description: string;
  readonly expectedMessage: string;
  /** The value of the `porpoise.dev/allow` annotation that overrides the rule. */
  readonly waiver?: "quorum-loss" | "downgrade" | "shrink";
}

export const CLUSTER_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "a long name",
    expectedMessage: "metadata.name: must be a DNS label of at most 32 characters; got 41. Shorten it.",
  },
  {
    description: "a name that collides with another cluster's Service",
    expectedMessage:
      "metadata.name: Service shop-primary belongs to cluster shop; got shop-primary. Choose a different value.",
  },
  {
    description: "a pool name that collides with another cluster's Service",
    expectedMessage:
      "spec.readReplicas[0].name: Service shop-eu belongs to cluster shop-eu; got eu. Choose a different value.",
  },
  {
    description: "no instance, or more than 9",
    expectedMessage: "spec.instances: must be 1 to 9; got 0. Set stopped: true to keep data without pods.",
  },
  {
    description: "removing voters while the quorum needs every reachable one",
    expectedMessage:
      "spec.instances: 3 of 5 voters are reachable, and the quorum needs all of them; got 5 -> 3. Repair shop-0, shop-1 first.",
    waiver: "quorum-loss",
  },
  {
    description:
      "stopping or scaling in while a volume in use is [deleted](members.md#accidental-pvc-deletion)",
    expectedMessage:
      "spec.stopped: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got true. Wait until StorageHealthy is True.",
  },
  {
    description: "a witness with an odd number of instances",
    expectedMessage: "spec.witness: requires an even number of instances; got 3. Remove it, or set 2 or 4.",
  },
  {
    description: "an election timeout that is too short",
    expectedMessage: "spec.failover.electionTimeout: must be 4 x heartbeat or more; got 300ms. Set 600ms.",
  },
  {
    description: "a malformed failover wait",
    expectedMessage:
      "spec.failover.wait: must be a whole number of s, m or h; got 500ms. Use a value such as 30s.",
  },
  {
    description: "cross-zone acknowledgements with asynchronous replication",
    expectedMessage: "spec.failover.zones: requires topology raft; got async. Remove it.",
  },
  {
    description: "the binlog Service with asynchronous replication",
    expectedMessage:
      "spec.services.binlog: cannot protect consumers if a failover can lose committed transactions; got topology: async. Use topology: raft, or remove services.binlog and read from the primary.",
  },
  ...GROUP_REPLICATION_REJECTION_ROWS,
  ...REPLICATION_SOURCE_REJECTION_ROWS,
  ...STORAGE_REJECTION_ROWS,
  {
    description: "an invalid image catalog name",
    expectedMessage:
      "spec.imageCatalog: must be the name of a ConfigMap; got Our Images. Use lowercase letters, digits, dashes and dots.",
  },
  {
    description: "a malformed delay between restarts",
    expectedMessage:
      "spec.update.settle: must be a whole number of s, m or h; got 5 min. Use a value such as 5m.",
  },
  {
    description: "a malformed maintenance window duration",
    expectedMessage:
      "spec.maintenance.windows.duration: must be a whole number of m or h; got 2 hrs. Use a value such as 2h.",
  },
  {
    description: "a malformed duration of running hours",
    expectedMessage:
      "spec.maintenance.hours.duration: must be a whole number of m or h; got 12 hrs. Use a value such as 12h.",
  },
  {
    description: "a malformed slow query threshold",
    expectedMessage:
      "spec.logs.slow.over: must be a whole number of ms or s; got 1m. Use a value such as 500ms.",
  },
  {
    description: "an option that `logs` also sets",
    expectedMessage:
      "spec.config.long_query_time: is already controlled by spec.logs; got 2. Remove one of the two.",
  },
  {
    description: "a malformed scrape interval",
    expectedMessage:
      "spec.monitoring.podMonitor.interval: must be a whole number of s, m or h; got 500ms. Use a value such as 30s.",
  },
  {
    description: "an unknown mysqld_exporter collector, unless you use a custom image",
    expectedMessage:
      "spec.monitoring.exporter.collectors: unknown to mysqld_exporter; got info_schema.table. Use info_schema.tables.",
  },
  {
    description: "an exporter argument that Porpoise sets",
    expectedMessage:
      "spec.monitoring.exporter.args: is managed by Porpoise; got --web.listen-address=:80. Remove it.",
  },
  {
    description: "an invalid threshold for automatic volume expansion",
    expectedMessage: "spec.storage.autoGrow.at: must be 10% to 99%; got 100%. Use a value such as 80%.",
  },
  {
    description: "an invalid increment for automatic volume expansion",
    expectedMessage:
      "spec.storage.autoGrow.by: must be a percentage or a size; got much. Use a value such as 20% or 50Gi.",
  },
  {
    description: "an invalid name for an extra volume",
    expectedMessage:
      "spec.storage.extra.name: must be lowercase letters, digits and dashes; got Logs. Use a value such as logs.",
  },
  {
    description: "an invalid mount path for an extra volume",
    expectedMessage:
      "spec.storage.extra.mountPath: must be a directory; got logs. Use a value such as /logs.",
  },
  {
    description: "changing the StorageClass of a single instance, which has no clone donor",
    expectedMessage:
      "spec.storage.storageClass: requires rebuilding instances, but the cluster cannot tolerate an instance being down; got default -> fast. Set spec.instances: 3 first, or create a new cluster.",
  },
  {
    description: "a downgrade to an older MySQL series",
    expectedMessage: "spec.version: cannot be downgraded; got 9.7 -> 8.4. Restore an 8.4 backup.",
  },
  {
    description: "a downgrade to an older patch release",
    expectedMessage: "spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
    waiver: "downgrade",
  },
  {
    description: "an upgrade that skips a series",
    expectedMessage: "spec.version: an upgrade cannot skip 8.4; got 8.0 -> 9.7. Upgrade to 8.4 first.",
  },
  {
    description: "an unknown series",
    expectedMessage:
      "spec.version: is not a supported MySQL version; got 9.8. Supported versions: 8.0, 8.4, 9.7.",
  },
  {
    description: "an unknown patch release without `spec.image`",
    expectedMessage:
      "spec.version: is not a supported MySQL version; got 9.7.99. Supported versions: 9.7, 9.7.4.",
  },
  {
    description: "a limit below the request",
    expectedMessage:
      "spec.resources.limits.cpu: is below the request of 500m; got 250m. Set 500m or more, or lower the request.",
  },
  {
    description: "a label that belongs to Porpoise",
    expectedMessage:
      "spec.pod.labels[porpoise.dev/role]: is reserved; got porpoise.dev/role. Choose a different value.",
  },
  {
    description: "a label that Kubernetes would reject",
    expectedMessage:
      'spec.inheritedMetadata.labels.chart: is not a valid label value; got 1.0+abc. Use up to 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.',
  },
  {
    description: "an environment variable that controls the agent or mysqld",
    expectedMessage: "spec.pod.env[0].name: is reserved; got NODE_OPTIONS. Choose a different value.",
  },
  {
    description: "a change to an immutable field",
    expectedMessage:
      "spec.storage.accessModes: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it.",
  },
  {
    description: "the deletion of a protected cluster",
    expectedMessage: "shop has deletion protection enabled. Set spec.deletion.protect: false first.",
  },
  {
    description: "a field that would have no effect",
    expectedMessage:
      'spec.logs.resources: has no effect, because there is no logging sidecar; got {"limits":{"cpu":"1"}}. Remove it.',
  },
];

export const MALFORMED_VALUE_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "an invalid size",
    expectedMessage: "spec.storage.size: must be a size; got 200GB. Use a value such as 200Gi.",
  },
  {
    description: "an invalid CPU quantity",
    expectedMessage:
      "spec.resources.requests.cpu: must be a number of cores; got 4 cores. Use a value such as 4 or 500m.",
  },
  {
    description: "a duration that is not in whole milliseconds or seconds",
    expectedMessage:
      "spec.failover.heartbeat: must be a whole number of ms or s, up to 99999; got 0.2s. Use a value such as 150ms.",
  },
  {
    description: "a certificate lifetime that is not in hours or days",
    expectedMessage:
      "spec.tls.duration: must be a whole number of h or d; got 3 months. Use a value such as 90d.",
  },
  {
    description: "a renewal period that is not in hours or days",
    expectedMessage:
      "spec.tls.renewBefore: must be a whole number of h or d; got 3 months. Use a value such as 30d.",
  },
  {
    description: "a quotation mark among the symbols for passwords",
    expectedMessage:
      "spec.passwords.symbols: may contain only !#%&*+,./:;<=>?@^_~-; got '. Remove the other characters.",
  },
  {
    description: "hours or years in a password policy",
    expectedMessage:
      "spec.passwords.policy.lifetime: must be a whole number of days below 10000; got 12h. Use a value such as 180d.",
  },
  {
    description: "an invalid replication lag limit",
    expectedMessage:
      "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 10 sec. Use a value such as 10s.",
  },
  {
    description: "an invalid replication delay",
    expectedMessage:
      "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  },
  {
    description: "an upper-case pool name",
    expectedMessage:
      "spec.readReplicas.name: must be lowercase letters, digits and dashes, starting with a letter; got EU. Choose another name.",
  },
  {
    description: "a name that points into another namespace",
    expectedMessage:
      "spec.tls.secretName: must be a valid Kubernetes name; got ../../web/secrets/tls. Use lowercase letters, digits, dashes and dots.",
  },
  {
    description: "a malformed bucket, container, region or key name in a store",
    expectedMessage:
      "spec.backup.stores[0].s3.bucket: is not a bucket name; got s3://shop. Give only the name, such as shop-mysql, and put folders in prefix.",
  },
  {
    description: "a host with a scheme, port or path",
    expectedMessage:
      "spec.tls.sans[0]: is not a host name or IP address; got db.example.com:3306. Remove any scheme, port and path.",
  },
  {
    description: "a malformed client network",
    expectedMessage:
      "spec.services.primary.sourceRanges[0]: is not a network in CIDR notation; got 10.0.0.1. Use a value such as 10.0.0.0/8, or 10.1.2.3/32 for one address.",
  },
  {
    description: "a pattern in a list of namespaces",
    expectedMessage:
      'spec.trustedNamespaces[0]: is not a namespace name; got team-*. List each namespace by name, or use "*" for all.',
  },
];

export const OPTION_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "an option that Porpoise sets",
    expectedMessage: "spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    description: "an option that MySQL does not have",
    expectedMessage:
      "spec.config.innodb_log_file_size: unknown to MySQL 9.7.4. Use innodb_redo_log_capacity.",
  },
  {
    description: "a MySQL 8.0 option that a newer option overrides",
    expectedMessage: "spec.config.expire_logs_days: has no effect. Use binlog_expire_logs_seconds.",
  },
  {
    description: "a value outside its range",
    expectedMessage: "spec.config.max_connections: must be 1 to 100000; got 0. Set 1 or more.",
  },
  {
    description: "a percentage for an option that is not in bytes",
    expectedMessage:
      "spec.config.sql_mode: is not a size, so it cannot be a percentage of memory; got 70%. Use a literal value.",
  },
  {
    description: "a value that exceeds the container's memory",
    expectedMessage:
      "spec.config.innodb_buffer_pool_size: needs more than the container's memory of 16Gi; got 20G. Set 12G or less.",
  },
  {
    description: "a value that exceeds the volume's size",
    expectedMessage:
      "spec.config.innodb_redo_log_capacity: leaves no space for data on the 10Gi volume; got 16G. Set 2560M or less.",
  },
  {
    description: "a value that loses commits, or locks out members or clients",
    expectedMessage:
      "spec.config.innodb_flush_method: can lose commits in a power failure; got nosync. Set O_DIRECT.",
  },
  {
    description: "the same option twice",
    expectedMessage:
      "spec.config.max_connections: is set twice with different spellings; got max-connections too. Remove one.",
  },
  {
    description: "a change to `lower_case_table_names`",
    expectedMessage:
      "spec.config.lower_case_table_names: cannot be changed after creation. Migrate to a new cluster with replicaOf.endpoints, then promote it.",
  },
  {
    description: "an unknown character set, also in `bootstrap.init` or a MySQLDatabase",
    expectedMessage:
      "spec.config.character_set_server: is not a MySQL character set; got utf-8. Use utf8mb4.",
  },
  {
    description: "an unknown collation, in the same places",
    expectedMessage:
      "spec.collation: is not a MySQL collation; got utf8mb4_unicode_cs. Use utf8mb4_unicode_ci.",
  },
];

export const OPERATION_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "an operation from a namespace that the cluster does not allow",
    expectedMessage:
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
  },
  {
    description: "an operation on a missing cluster in another namespace",
    expectedMessage:
      "spec.clusterNamespace: cluster platform/web does not exist. Create it first, with retail in spec.allowedNamespaces.",
  },
  {
    description: "a switchover to a member that cannot become the primary",
    expectedMessage:
      "spec.switchover.to: is not a healthy voting replica; got shop-3. Choose shop-0 or shop-2.",
  },
  {
    description: "a switchover to the primary",
    expectedMessage: "spec.switchover.to: is already the primary; got shop-1. Choose shop-0 or shop-2.",
  },
  {
    description: "a restart or rebuild of an unknown instance",
    expectedMessage:
      "spec.restart.instances: not an instance of shop; got shop-7. Choose shop-0, shop-1 or shop-2.",
  },
  {
    description: "a rebuild of the primary",
    expectedMessage: "spec.rebuild.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    description: "a rebuild of the last healthy instance",
    expectedMessage:
      "spec.rebuild.instances: has the last healthy copy of the data; got shop-2. Repair another instance first.",
  },
  {
    description: "a rebuild of a voter that the quorum needs",
    expectedMessage:
      "spec.rebuild.instances: 2 of 3 voters are reachable, and the quorum needs all of them; got shop-2. Repair shop-0 first.",
  },
  {
    description:
      "a rebuild of the only instance whose volume is not [deleted](members.md#accidental-pvc-deletion)",
    expectedMessage:
      "spec.rebuild.instances: has the only volume that is not deleted; got shop-2. Wait until StorageHealthy is True.",
  },
  {
    description: "stopping while a volume in use is being deleted",
    expectedMessage:
      "spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got stop. Wait until StorageHealthy is True.",
  },
  {
    description: "starting a running cluster",
    expectedMessage: "spec.type: shop is not stopped; got start. Use restart to restart it.",
  },
  {
    description: "stopping a stopped cluster",
    expectedMessage: "spec.type: shop is already stopped; got stop. Use start to start it.",
  },
  {
    description: "a block that belongs to another type",
    expectedMessage: "spec.switchover: is valid only with type switchover; got restart. Remove it.",
  },
  {
    description: "a type without its block",
    expectedMessage: "spec.rebuild: is required for type rebuild. Add the rebuild block.",
  },
  {
    description: "changing an existing operation",
    expectedMessage: "spec.type: cannot be changed after creation. Create a new MySQLOperation.",
  },
  {
    description: "reverting `cancel`",
    expectedMessage: "spec.cancel: a cancellation cannot be reverted. Create a new MySQLOperation.",
  },
  {
    description: "a failover while the cluster has a primary and a quorum",
    expectedMessage: "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  },
  {
    description: "fencing the primary",
    expectedMessage: "spec.fence.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    description: "an option that Porpoise sets",
    expectedMessage: "spec.reconfigure.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    description: "accepting data loss in a planned promotion",
    expectedMessage: "spec.promote.acceptDataLoss: applies only to mode forced; got planned. Remove it.",
  },
];

export const ADMISSION_ADVICE_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "two instances",
    expectedMessage: "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
  },
  {
    description: "automatic expansion on a StorageClass that does not support it",
    expectedMessage: "advice: StorageClass fast does not allow volume expansion, so autoGrow has no effect.",
  },
  {
    description: "ephemeral storage",
    expectedMessage: "advice: with storage.emptyDir, data is lost if 2 pods are deleted at the same time.",
  },
  {
    description: "an even number of instances",
    expectedMessage: "advice: 4 voters tolerate only 1 failure, the same as 3. Use 3, 5, or a witness.",
  },
  {
    description: "a short termination grace period",
    expectedMessage:
      "advice: MySQL may be killed after 30 s and need crash recovery. Set terminationGracePeriodSeconds: 60 or more.",
  },
  {
    description: "seconds written as minutes",
    expectedMessage:
      "advice: config.wait_timeout is in seconds, and MySQL reads 10m as 10485760 seconds. Set 600.",
  },
  {
    description: "a value that Porpoise limits",
    expectedMessage:
      "advice: Porpoise overrides config.replica_parallel_workers with 64: more workers delay every failover.",
  },
  {
    description: "an archive interval that is too long for the binary log expiry",
    expectedMessage:
      "advice: binary logs may be deleted before they are archived. Use an interval of 15m or less.",
  },
  {
    description: "a reference to an object that does not exist yet",
    expectedMessage: "advice: StorageClass slow does not exist. Porpoise will wait until it is created.",
  },
  {
    description: "a field that another tool manages",
    expectedMessage:
      "advice: argocd manages spec.version and will revert this change. Change the source manifest instead.",
  },
  {
    description: "an operation on a cluster that may be created later",
    expectedMessage: "advice: cluster shop does not exist. Porpoise will wait until it is created.",
  },
  {
    description: "an operation timeout above the maximum",
    expectedMessage: "advice: timeout 999999d is capped at the maximum of 7d.",
  },
  {
    description: "running hours that were meant as a maintenance window",
    expectedMessage:
      "advice: MySQL runs only during maintenance.hours. For a maintenance window, use maintenance.windows.",
  },
  {
    description: "months written as `m`",
    expectedMessage:
      "advice: with keep.for 6m, a backup can be deleted when it is 6 minutes old. m means minutes; for months, write 180d.",
  },
  {
    description: "a disruption budget that does not protect the quorum",
    expectedMessage:
      "advice: node drains may evict 2 of 3 voters at once, which stops writes. Set pdb.maxUnavailable: 1.",
  },
  {
    description: "an option that cancels a TLS setting",
    expectedMessage:
      "advice: config.require_secure_transport overrides tls.required, so clients can connect without TLS. Remove it.",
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
