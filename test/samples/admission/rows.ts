/**
 * The rejections and advice listed in docs/admission.md. test/process/admission.test.ts checks the exact
 * messages against a real API server, and test/admissionTable.test.ts checks that none is missing.
 */

import { OF_ACCOUNTS } from "./accountRows";
import { OF_BACKUPS, OF_RESTORES } from "./backupRows";
import { OF_GROUPS } from "./groups";
import { OF_OUTSIDE } from "./outside";
import { OF_STORAGE } from "./storageRows";

export interface Row {
  /** Describes the request. `says` is the resulting message. */
  readonly what: string;
  readonly says: string;
  /** The value of the `porpoise.dev/allow` annotation that overrides the rule. */
  readonly waiver?: "quorum-loss" | "downgrade";
}

export const OF_CLUSTERS: readonly Row[] = [
  {
    what: "a long name",
    says: "metadata.name: must be a DNS label of at most 32 characters; got 41. Shorten it.",
  },
  {
    what: "a name that collides with another cluster's Service",
    says: "metadata.name: Service shop-primary belongs to cluster shop; got shop-primary. Choose another.",
  },
  {
    what: "a pool name that collides with another cluster's Service",
    says: "spec.readReplicas[0].name: Service shop-eu belongs to cluster shop-eu; got eu. Choose another.",
  },
  {
    what: "no instance, or more than 9",
    says: "spec.instances: must be 1 to 9; got 0. Set stopped: true to keep data without pods.",
  },
  {
    what: "removing voters while the quorum needs every reachable one",
    says: "spec.instances: 3 of 5 voters live, all needed; got 5 -> 3. Repair shop-0, shop-1 first.",
    waiver: "quorum-loss",
  },
  {
    what: "stopping or scaling in while a volume in use is [deleted](members.md#accidental-pvc-deletion)",
    says: "spec.stopped: deleted volumes go with their pods: data-shop-0-0; got true. Wait until StorageHealthy is True.",
  },
  {
    what: "a witness with an odd number of instances",
    says: "spec.witness: needs an even number of instances; got 3. Remove it, or set 2 or 4.",
  },
  {
    what: "an election timeout that is too short",
    says: "spec.failover.electionTimeout: must be 4 x heartbeat or more; got 300ms. Set 600ms.",
  },
  {
    what: "a malformed failover wait",
    says: "spec.failover.wait: must be a whole number of s, m or h; got 500ms. Write it as 30s.",
  },
  {
    what: "cross-zone acknowledgements with asynchronous replication",
    says: "spec.failover.zones: needs topology raft; got async. Remove it.",
  },
  ...OF_GROUPS,
  ...OF_OUTSIDE,
  ...OF_STORAGE,
  {
    what: "an invalid image catalog name",
    says: "spec.imageCatalog: must be the name of a ConfigMap; got Our Images. Use small letters, digits, dashes and dots.",
  },
  {
    what: "a malformed delay between restarts",
    says: "spec.update.settle: must be a whole number of s, m or h; got 5 min. Write it as 5m.",
  },
  {
    what: "a malformed maintenance window duration",
    says: "spec.maintenance.windows.duration: must be a whole number of m or h; got 2 hrs. Write it as 2h.",
  },
  {
    what: "a malformed duration of operating hours",
    says: "spec.maintenance.hours.duration: must be a whole number of m or h; got 12 hrs. Write it as 12h.",
  },
  {
    what: "a malformed slow query threshold",
    says: "spec.logs.slow.over: must be a whole number of ms or s; got 1m. Write it as 500ms.",
  },
  {
    what: "an option that `logs` also sets",
    says: "spec.config.long_query_time: spec.logs decides it; got 2. Remove one of the two.",
  },
  {
    what: "a malformed scrape interval",
    says: "spec.monitoring.podMonitor.interval: must be a whole number of s, m or h; got 500ms. Write it as 30s.",
  },
  {
    what: "an unknown mysqld_exporter collector, unless you use a custom image",
    says: "spec.monitoring.exporter.collectors: unknown to mysqld_exporter; got info_schema.table. Use info_schema.tables.",
  },
  {
    what: "an exporter argument that Porpoise sets",
    says: "spec.monitoring.exporter.args: belongs to Porpoise; got --web.listen-address=:80. Remove it.",
  },
  {
    what: "an invalid threshold for automatic volume expansion",
    says: "spec.storage.autoGrow.at: must be 10% to 99%; got 100%. Write it as 80%.",
  },
  {
    what: "an invalid increment for automatic volume expansion",
    says: "spec.storage.autoGrow.by: must be a share or a size; got much. Write it as 20% or 50Gi.",
  },
  {
    what: "an invalid name for an extra volume",
    says: "spec.storage.extra.name: must be small letters, digits and dashes; got Logs. Write it as logs.",
  },
  {
    what: "an invalid mount path for an extra volume",
    says: "spec.storage.extra.mountPath: must be a directory; got logs. Write it as /logs.",
  },
  {
    what: "changing the StorageClass of a single instance, which has no clone donor",
    says: "spec.storage.storageClass: no instance can be spared while it is rebuilt; got default -> fast. Set spec.instances: 3 first, or make a new cluster.",
  },
  {
    what: "a downgrade to an older MySQL series",
    says: "spec.version: cannot go back; got 9.7 -> 8.4. Restore an 8.4 backup.",
  },
  {
    what: "a downgrade to an older patch release",
    says: "spec.version: cannot go back; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
    waiver: "downgrade",
  },
  {
    what: "an upgrade that skips a series",
    says: "spec.version: skips 8.4; got 8.0 -> 9.7. Go to 8.4 first.",
  },
  { what: "an unknown series", says: "spec.version: not known; got 9.8. Known: 8.0, 8.4, 9.7." },
  {
    what: "an unknown patch release without `spec.image`",
    says: "spec.version: not known; got 9.7.99. Known: 9.7, 9.7.4.",
  },
  {
    what: "a limit below the request",
    says: "spec.resources.limits.cpu: below the request 500m; got 250m. Set 500m or more, or request less.",
  },
  {
    what: "a label that belongs to Porpoise",
    says: "spec.pod.labels[porpoise.dev/role]: reserved; got porpoise.dev/role. Choose another.",
  },
  {
    what: "an environment variable that controls the agent or mysqld",
    says: "spec.pod.env[0].name: reserved; got NODE_OPTIONS. Choose another.",
  },
  {
    what: "a change to an immutable field",
    says: "spec.storage.accessModes: fixed at creation. Make a new cluster with replicaOf, promote it.",
  },
  {
    what: "the deletion of a protected cluster",
    says: "shop is protected: not deleted. Set spec.deletion.protect: false first.",
  },
  {
    what: "a field that would have no effect",
    says: 'spec.logs.resources: not needed: no container of its own follows the logs; got {"limits":{"cpu":"1"}}. Remove it.',
  },
];

export const OF_VALUES: readonly Row[] = [
  { what: "an invalid size", says: "spec.storage.size: must be a size; got 200GB. Write it as 200Gi." },
  {
    what: "an invalid CPU quantity",
    says: "spec.resources.requests.cpu: must be a number of cores; got 4 cores. Write it as 4 or 500m.",
  },
  {
    what: "a duration that is not in whole milliseconds or seconds",
    says: "spec.failover.heartbeat: must be whole ms or s, up to 99999; got 0.2s. Write it as 150ms.",
  },
  {
    what: "a certificate lifetime that is not in hours or days",
    says: "spec.tls.duration: must be a whole number of h or d; got 3 months. Write it as 90d.",
  },
  {
    what: "a renewal period that is not in hours or days",
    says: "spec.tls.renewBefore: must be a whole number of h or d; got 3 months. Write it as 30d.",
  },
  {
    what: "a quotation mark among the symbols for passwords",
    says: "spec.passwords.symbols: must be of !#%&*+,./:;<=>?@^_~-; got '. Leave the others out.",
  },
  {
    what: "hours or years in a password policy",
    says: "spec.passwords.policy.lifetime: must be a whole number of days below 10000; got 12h. Write it as 180d.",
  },
  {
    what: "an invalid replication lag limit",
    says: "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 10 sec. Write it as 10s.",
  },
  {
    what: "an invalid replication delay",
    says: "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 1 hour. Write it as 1h.",
  },
  {
    what: "an upper-case pool name",
    says: "spec.readReplicas.name: must be small letters, digits and dashes, a letter first; got EU. Choose another.",
  },
  {
    what: "a name that points into another namespace",
    says: "spec.tls.secretName: must be a name in Kubernetes; got ../../web/secrets/tls. Use small letters, digits, dashes and dots.",
  },
];

export const OF_OPTIONS: readonly Row[] = [
  {
    what: "an option that Porpoise sets",
    says: "spec.config.log_bin: belongs to Porpoise; got OFF. Remove it.",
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
    says: "spec.config.sql_mode: is not a size: no share of the memory; got 70%. Write the value itself.",
  },
  {
    what: "a value that exceeds the container's memory",
    says: "spec.config.innodb_buffer_pool_size: exceeds memory 16Gi; got 20G. Set 12G or less.",
  },
  {
    what: "a value that exceeds the volume's size",
    says: "spec.config.innodb_redo_log_capacity: leaves no room on the volume of 10Gi; got 16G. Set 2560M or less.",
  },
  {
    what: "a value that loses commits, or locks out members or clients",
    says: "spec.config.innodb_flush_method: loses commits at a power cut; got nosync. Set O_DIRECT.",
  },
  {
    what: "the same option twice",
    says: "spec.config.max_connections: stands there twice; got max-connections too. Remove one.",
  },
  {
    what: "a change to `lower_case_table_names`",
    says: "spec.config.lower_case_table_names: fixed at creation. Make a new cluster from a dump with replicaOf, promote it.",
  },
];

export const OF_OPERATIONS: readonly Row[] = [
  {
    what: "an operation from a namespace that the cluster does not allow",
    says: "spec.clusterNamespace: platform/shop does not admit retail. Add it to its allowedNamespaces.",
  },
  {
    what: "an operation on a missing cluster in another namespace",
    says: "spec.clusterNamespace: cluster platform/web does not exist. Make it first, with retail in its allowedNamespaces.",
  },
  {
    what: "a switchover to a member that cannot become the primary",
    says: "spec.switchover.to: not a healthy voter; got shop-3. Choose shop-0 or shop-2.",
  },
  {
    what: "a switchover to the primary",
    says: "spec.switchover.to: is the primary already; got shop-1. Choose shop-0 or shop-2.",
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
    says: "spec.rebuild.instances: is the last good copy; got shop-2. Repair another first.",
  },
  {
    what: "a rebuild of a voter that the quorum needs",
    says: "spec.rebuild.instances: 2 of 3 voters live, all needed; got shop-2. Repair shop-0 first.",
  },
  {
    what: "a rebuild of the only instance whose volume is not [deleted](members.md#accidental-pvc-deletion)",
    says: "spec.rebuild.instances: has the only volume that is not deleted; got shop-2. Wait until StorageHealthy is True.",
  },
  {
    what: "stopping while a volume in use is being deleted",
    says: "spec.type: deleted volumes go with their pods: data-shop-0-0; got stop. Wait until StorageHealthy is True.",
  },
  {
    what: "starting a running cluster",
    says: "spec.type: shop is not stopped; got start. Use restart to restart it.",
  },
  {
    what: "stopping a stopped cluster",
    says: "spec.type: shop is stopped already; got stop. Use start to start it.",
  },
  {
    what: "a block that belongs to another type",
    says: "spec.switchover: belongs to type switchover; got restart. Remove it.",
  },
  {
    what: "a type without its block",
    says: "spec.rebuild: type rebuild needs it. Write the block rebuild.",
  },
  {
    what: "changing an existing operation",
    says: "spec.type: fixed at creation. Make a new MySQLOperation.",
  },
  {
    what: "reverting `cancel`",
    says: "spec.cancel: cannot be taken back. Make a new MySQLOperation.",
  },
  {
    what: "a failover while the cluster has a primary and a quorum",
    says: "spec.type: shop has a quorum; got failover. Use switchover.",
  },
  {
    what: "fencing the primary",
    says: "spec.fence.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    what: "an option that Porpoise sets",
    says: "spec.reconfigure.config.log_bin: belongs to Porpoise; got OFF. Remove it.",
  },
  {
    what: "accepting data loss in a planned promotion",
    says: "spec.promote.acceptDataLoss: belongs to mode forced; got planned. Remove it.",
  },
];

export const ADVICE: readonly Row[] = [
  {
    what: "two instances",
    says: "advice: 2 instances, no witness: no automatic failover. Add witness: {}.",
  },
  {
    what: "automatic expansion on a StorageClass that does not support it",
    says: "advice: StorageClass fast cannot expand: autoGrow can do nothing.",
  },
  {
    what: "ephemeral storage",
    says: "advice: data are lost when 2 pods end at once.",
  },
  {
    what: "an even number of instances",
    says: "advice: 4 voters survive one loss, as 3 do. Use 3, 5, or a witness.",
  },
  {
    what: "a short termination grace period",
    says: "advice: MySQL may be killed after 30 s, and has to recover then. Set terminationGracePeriodSeconds: 60 or more.",
  },
  {
    what: "seconds written as minutes",
    says: "advice: config.wait_timeout counts seconds, and 10m of them are 10485760. Set 600.",
  },
  {
    what: "a value that Porpoise limits",
    says: "advice: config.replica_parallel_workers stays 64: more hold up each failover.",
  },
  {
    what: "an archive interval that is too long for the binary log expiry",
    says: "advice: binary logs may be deleted before they are archived. Use an interval of 15m or less.",
  },
  {
    what: "a reference to an object that does not exist yet",
    says: "advice: StorageClass slow does not exist; this waits for it.",
  },
  {
    what: "a field that another tool manages",
    says: "advice: argocd manages spec.version and will undo this. Change it there.",
  },
  {
    what: "an operation on a cluster that may be created later",
    says: "advice: cluster shop does not exist; this waits for it.",
  },
  {
    what: "an operation timeout above the maximum",
    says: "advice: timeout 999999d counts as 7d, the longest there is.",
  },
];

export const REFUSALS: readonly Row[] = [
  ...OF_CLUSTERS,
  ...OF_VALUES,
  ...OF_OPTIONS,
  ...OF_OPERATIONS,
  ...OF_ACCOUNTS,
  ...OF_BACKUPS,
  ...OF_RESTORES,
];
