/** Requests that the webhooks reject, each with a line of the expected response. */
import {
  STATUS_WITH_RECOVERY_WINDOW,
  TWO_VOLUMES_DELETED_STATUS,
  ONE_MEMBER_DOWN_STATUS,
  ONE_VOLUME_DELETED_STATUS,
  TWO_MEMBERS_DOWN_STATUS,
  HEALTHY_STATUS,
  clusterFixture,
  unreachableMemberStatus,
  resourceFixture,
  healthyClusterFixture,
  type AdmissionCase,
  type ResourceFixture,
} from "./fixtures";
import { REPLICATION_SOURCE_CASES } from "./replicationSources";
import { VERSION_REJECTION_CASES } from "./versions";

export const NON_EXPANDABLE_STORAGE_CLASS: ResourceFixture = {
  kind: "StorageClass",
  name: "fast",
  topLevelFields: { provisioner: "none", allowVolumeExpansion: false },
};

export const WEBHOOK_REJECTION_CASES: readonly AdmissionCase[] = [
  ...VERSION_REJECTION_CASES,
  ...REPLICATION_SOURCE_CASES,
  {
    create: clusterFixture({ backup: { stores: [{ name: "main", s3: { bucket: "s3://shop" } }] } }),
    expectedMessage:
      "spec.backup.stores[0].s3.bucket: is not a bucket name; got s3://shop. Give only the name, such as shop-mysql, and put folders in prefix.",
  },
  {
    create: clusterFixture({ tls: { sans: ["db.example.com:3306"] } }),
    expectedMessage:
      "spec.tls.sans[0]: is not a host name or IP address; got db.example.com:3306. Remove any scheme, port and path.",
  },
  {
    create: clusterFixture({ services: { primary: { type: "LoadBalancer", sourceRanges: ["10.0.0.1"] } } }),
    expectedMessage:
      "spec.services.primary.sourceRanges[0]: is not a network in CIDR notation; got 10.0.0.1. Use a value such as 10.0.0.0/8, or 10.1.2.3/32 for one address.",
  },
  {
    create: clusterFixture({ trustedNamespaces: ["team-*"] }),
    expectedMessage:
      'spec.trustedNamespaces[0]: is not a namespace name; got team-*. List each namespace by name, or use "*" for all.',
  },
  {
    create: clusterFixture({ config: { character_set_server: "utf-8" } }),
    expectedMessage:
      "spec.config.character_set_server: is not a MySQL character set; got utf-8. Use utf8mb4.",
  },
  {
    create: resourceFixture("MySQLDatabase", { collation: "utf8mb4_unicode_cs" }),
    expectedMessage:
      "spec.collation: is not a MySQL collation; got utf8mb4_unicode_cs. Use utf8mb4_unicode_ci.",
  },
  {
    create: clusterFixture({ topology: "async", services: { binlog: {} } }),
    expectedMessage:
      "spec.services.binlog: cannot protect consumers if a failover can lose committed transactions; got topology: async. Use topology: raft, or remove services.binlog and read from the primary.",
  },
  {
    create: clusterFixture({ logs: { slow: {} }, config: { long_query_time: 2 } }),
    expectedMessage:
      "spec.config.long_query_time: is already controlled by spec.logs; got 2. Remove one of the two.",
  },
  {
    existing: [clusterFixture()],
    create: clusterFixture({}, { name: "shop-primary" }),
    expectedMessage:
      "metadata.name: Service shop-primary belongs to cluster shop; got shop-primary. Choose a different value.",
  },
  {
    existing: [clusterFixture({}, { name: "shop-eu" })],
    create: clusterFixture({ readReplicas: [{ name: "eu" }] }),
    expectedMessage:
      "spec.readReplicas[0].name: Service shop-eu belongs to cluster shop-eu; got eu. Choose a different value.",
  },
  {
    existing: [clusterFixture({ storage: { size: "200Gi" } })],
    patch: { spec: { storage: { size: "100Gi" } } },
    expectedMessage:
      "spec.storage.size: volumes cannot shrink; got 200Gi -> 100Gi. Revert the change, or set annotation porpoise.dev/allow: shrink to rebuild the instances.",
  },
  {
    existing: [
      clusterFixture({ storage: { size: "200Gi", storageClass: "fast" } }),
      NON_EXPANDABLE_STORAGE_CLASS,
    ],
    patch: { spec: { storage: { size: "300Gi" } } },
    expectedMessage:
      "spec.storage.size: StorageClass fast does not allow volume expansion; got 300Gi. Switch to a StorageClass that does.",
  },
  {
    create: clusterFixture({ storage: { autoGrow: { max: "5Gi" } } }),
    expectedMessage:
      "spec.storage.autoGrow.max: is below the volume size of 10Gi; got 5Gi. Set 10Gi or more.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: {}, storageClass: "fast" } }),
    expectedMessage:
      "spec.storage.storageClass: requires persistent volumes and cannot be combined with storage.emptyDir; got fast. Remove one of the two.",
  },
  {
    existing: [clusterFixture({ storage: { emptyDir: {} } })],
    patch: { spec: { stopped: true } },
    expectedMessage:
      "spec.stopped: stopping a cluster that uses storage.emptyDir would lose all data; got true. Remove it, or delete the cluster.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: { sizeLimit: "10Gi" } } }),
    expectedMessage:
      "spec.storage.emptyDir.sizeLimit: Kubernetes would evict all instances at about the same time when they reach this limit; got 10Gi. Remove it, or set emptyDir.medium: Memory.",
  },
  // Fields without a type in the schema.
  {
    create: clusterFixture({ resources: { requests: { cpu: "4 cores" } } }),
    expectedMessage:
      "spec.resources.requests.cpu: must be a number of cores; got 4 cores. Use a value such as 4 or 500m.",
  },
  {
    create: clusterFixture({ resources: { limits: { cpu: -1 } } }),
    expectedMessage:
      "spec.resources.limits.cpu: must be a number of cores; got -1. Use a value such as 4 or 500m.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "eu", resources: { requests: { cpu: true } } }] }),
    expectedMessage:
      "spec.readReplicas[0].resources.requests.cpu: must be a number of cores; got true. Use a value such as 4 or 500m.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "eu", delay: "1 hour" }] }),
    expectedMessage:
      "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  },
  {
    create: clusterFixture({ replicaOf: { cluster: "west", delay: "1 hour" } }),
    expectedMessage:
      "spec.replicaOf.delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "eu", delay: 90 }] }),
    expectedMessage:
      "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 90. Use a value such as 1h.",
  },
  {
    existing: [clusterFixture({ instances: 5 }, { status: TWO_MEMBERS_DOWN_STATUS })],
    patch: { spec: { instances: 3 } },
    expectedMessage:
      "spec.instances: 3 of 5 voters are reachable, and the quorum needs all of them; got 5 -> 3. Repair shop-0, shop-1 first.",
  },
  {
    existing: [clusterFixture({}, { status: ONE_VOLUME_DELETED_STATUS })],
    patch: { spec: { stopped: true } },
    expectedMessage:
      "spec.stopped: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got true. Wait until StorageHealthy is True.",
  },
  {
    existing: [clusterFixture({}, { status: ONE_VOLUME_DELETED_STATUS })],
    create: resourceFixture("MySQLOperation", { type: "stop" }),
    expectedMessage:
      "spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got stop. Wait until StorageHealthy is True.",
  },
  {
    existing: [clusterFixture({}, { status: TWO_VOLUMES_DELETED_STATUS })],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-2"] } }),
    expectedMessage:
      "spec.rebuild.instances: has the only volume that is not deleted; got shop-2. Wait until StorageHealthy is True.",
  },
  {
    create: clusterFixture({ config: { log_bin: "OFF" } }),
    expectedMessage: "spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    create: clusterFixture({ config: { "rpl-semi-sync-source-enabled": false } }),
    expectedMessage: "spec.config.rpl-semi-sync-source-enabled: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    create: clusterFixture({ config: { innodb_log_file_size: "1G" } }),
    expectedMessage:
      "spec.config.innodb_log_file_size: unknown to MySQL 9.7.4. Use innodb_redo_log_capacity.",
  },
  {
    create: clusterFixture({
      resources: { requests: { memory: "16Gi" }, limits: { memory: "16Gi" } },
      config: { innodb_buffer_pool_size: "20G" },
    }),
    expectedMessage:
      "spec.config.innodb_buffer_pool_size: needs more than the container's memory of 16Gi; got 20G. Set 12G or less.",
  },
  {
    create: clusterFixture({ config: { max_connections: 0 } }),
    expectedMessage: "spec.config.max_connections: must be 1 to 100000; got 0. Set 1 or more.",
  },
  {
    create: clusterFixture({ config: { sql_mode: "70%" } }),
    expectedMessage:
      "spec.config.sql_mode: is not a size, so it cannot be a percentage of memory; got 70%. Use a literal value.",
  },
  {
    create: clusterFixture({ config: { innodb_redo_log_capacity: "16G" } }),
    expectedMessage:
      "spec.config.innodb_redo_log_capacity: leaves no space for data on the 10Gi volume; got 16G. Set 2560M or less.",
  },
  {
    create: clusterFixture({ config: { innodb_flush_method: "nosync" } }),
    expectedMessage:
      "spec.config.innodb_flush_method: can lose commits in a power failure; got nosync. Set O_DIRECT.",
  },
  {
    create: clusterFixture({ config: { max_connections: 100, "max-connections": 200 } }),
    expectedMessage:
      "spec.config.max_connections: is set twice with different spellings; got max-connections too. Remove one.",
  },
  {
    create: clusterFixture({ resources: { limits: { cpu: "250m" } } }),
    expectedMessage:
      "spec.resources.limits.cpu: is below the request of 500m; got 250m. Set 500m or more, or lower the request.",
  },
  {
    create: clusterFixture({ pod: { env: [{ name: "NODE_OPTIONS", value: "--inspect" }] } }),
    expectedMessage: "spec.pod.env[0].name: is reserved; got NODE_OPTIONS. Choose a different value.",
  },
  {
    create: clusterFixture({ pod: { sidecars: [{ name: "mysql" }] } }),
    expectedMessage: "spec.pod.sidecars[0].name: is reserved; got mysql. Choose a different value.",
  },
  {
    create: clusterFixture({ pod: { sidecars: [{ name: "x", ports: [{ containerPort: 3306 }] }] } }),
    expectedMessage:
      "spec.pod.sidecars[0].ports[0].containerPort: is reserved; got 3306. Choose a different value.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "r", pod: { volumes: [{ name: "data" }] } }] }),
    expectedMessage:
      "spec.readReplicas[0].pod.volumes[0].name: is reserved; got data. Choose a different value.",
  },
  {
    create: clusterFixture({ pod: { labels: { "porpoise.dev/role": "primary" } } }),
    expectedMessage:
      "spec.pod.labels[porpoise.dev/role]: is reserved; got porpoise.dev/role. Choose a different value.",
  },
  {
    create: clusterFixture({ inheritedMetadata: { labels: { chart: "1.0+abc" } } }),
    expectedMessage:
      'spec.inheritedMetadata.labels.chart: is not a valid label value; got 1.0+abc. Use up to 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.',
  },
  {
    existing: [clusterFixture({ deletion: { protect: true } })],
    remove: true,
    expectedMessage: "shop has deletion protection enabled. Set spec.deletion.protect: false first.",
  },
  {
    create: clusterFixture({ encryption: { keyring: { file: "/keys/keyring" } } }),
    expectedMessage:
      "spec.encryption.keyring.file: is not in a volume of spec.keyProvider; got /keys/keyring. Add its directory to spec.keyProvider.volumeMounts.",
  },
  {
    existing: [clusterFixture()],
    create: resourceFixture("MySQLDatabase", { encrypted: true }),
    expectedMessage:
      "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  },
  {
    create: resourceFixture("MySQLUser", { grants: [{ scope: "*.*", privileges: ["SUPER"] }] }),
    expectedMessage:
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
  },
  {
    namespace: "retail",
    existing: [resourceFixture("MySQLUser", {}, "api"), clusterFixture()],
    create: resourceFixture("MySQLUser", { name: "api" }),
    expectedMessage:
      "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.",
  },
  {
    namespace: "retail",
    existing: [clusterFixture({}, { namespace: "platform" })],
    create: resourceFixture("MySQLUser", { clusterNamespace: "platform" }),
    expectedMessage:
      "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
  },
  {
    namespace: "retail",
    existing: [clusterFixture({ allowedNamespaces: ["retail"] }, { name: "open", namespace: "platform" })],
    create: resourceFixture("MySQLUser", {
      cluster: "open",
      clusterNamespace: "platform",
      grants: [{ scope: "*.*", preset: "cdc" }],
    }),
    expectedMessage:
      "spec.grants[0].scope: requires a namespace that the cluster trusts; got *.*. Limit the scope to application databases, or add retail to trustedNamespaces of platform/open.",
  },
  {
    namespace: "retail",
    create: resourceFixture("MySQLOperation", { type: "stop", cluster: "web", clusterNamespace: "platform" }),
    expectedMessage:
      "spec.clusterNamespace: cluster platform/web does not exist. Create it first, with retail in spec.allowedNamespaces.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", { backup: "nightly" }),
    expectedMessage:
      'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
  },
  {
    existing: [clusterFixture({}, { status: STATUS_WITH_RECOVERY_WINDOW })],
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      confirm: "shop",
      to: { time: "2026-11-01T00:00Z" },
    }),
    expectedMessage:
      "spec.to.time: is outside the recovery window; got 2026-11-01T00:00Z. Choose 2026-11-13T02:30Z or later.",
  },
  {
    existing: [
      clusterFixture(
        { instances: 4 },
        {
          status: {
            ...HEALTHY_STATUS,
            members: [...HEALTHY_STATUS.members, unreachableMemberStatus("shop-3")],
          },
        },
      ),
    ],
    create: resourceFixture("MySQLOperation", { type: "switchover", switchover: { to: "shop-3" } }),
    expectedMessage:
      "spec.switchover.to: is not a healthy voting replica; got shop-3. Choose shop-0 or shop-2.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "switchover", switchover: { to: "shop-1" } }),
    expectedMessage: "spec.switchover.to: is already the primary; got shop-1. Choose shop-0 or shop-2.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "restart", restart: { instances: ["shop-7"] } }),
    expectedMessage:
      "spec.restart.instances: not an instance of shop; got shop-7. Choose shop-0, shop-1 or shop-2.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "start" }),
    expectedMessage: "spec.type: shop is not stopped; got start. Use restart to restart it.",
  },
  {
    existing: [healthyClusterFixture({ stopped: true })],
    create: resourceFixture("MySQLOperation", { type: "stop" }),
    expectedMessage: "spec.type: shop is already stopped; got stop. Use start to start it.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "promote", promote: { acceptDataLoss: true } }),
    expectedMessage: "spec.promote.acceptDataLoss: applies only to mode forced; got planned. Remove it.",
  },
  {
    existing: [clusterFixture({}, { status: ONE_MEMBER_DOWN_STATUS })],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-2"] } }),
    expectedMessage:
      "spec.rebuild.instances: 2 of 3 voters are reachable, and the quorum needs all of them; got shop-2. Repair shop-0 first.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-1"] } }),
    expectedMessage: "spec.rebuild.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    existing: [
      clusterFixture(
        {},
        {
          status: {
            quorum: { voters: 3, needed: 2, alive: 1 },
            members: [
              unreachableMemberStatus("shop-0"),
              unreachableMemberStatus("shop-1"),
              { name: "shop-2", role: "replica", ready: true },
            ],
          },
        },
      ),
    ],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-2"] } }),
    expectedMessage:
      "spec.rebuild.instances: has the last healthy copy of the data; got shop-2. Repair another instance first.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "failover", failover: { to: "shop-0" } }),
    expectedMessage: "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "fence", fence: { instances: ["shop-1"] } }),
    expectedMessage: "spec.fence.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", {
      type: "reconfigure",
      reconfigure: { config: { log_bin: "OFF" } },
    }),
    expectedMessage: "spec.reconfigure.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    expectedMessage:
      "spec.type: shop is not a replica cluster; got promote. Choose a cluster that has spec.replicaOf.",
  },
  {
    existing: [clusterFixture({ config: { lower_case_table_names: 1 } })],
    patch: { spec: { config: { lower_case_table_names: 0 } } },
    expectedMessage:
      "spec.config.lower_case_table_names: cannot be changed after creation. Migrate to a new cluster with replicaOf.endpoints, then promote it.",
  },
  // A field that this release does not implement.
  {
    create: clusterFixture({ logs: { resources: { limits: { cpu: "1" } } } }),
    expectedMessage:
      'spec.logs.resources: has no effect, because there is no logging sidecar; got {"limits":{"cpu":"1"}}. Remove it.',
  },
  {
    create: clusterFixture({ monitoring: { exporter: { collectors: ["info_schema.table"] } } }),
    expectedMessage:
      "spec.monitoring.exporter.collectors: unknown to mysqld_exporter; got info_schema.table. Use info_schema.tables.",
  },
  {
    create: clusterFixture({ monitoring: { exporter: { args: ["--web.listen-address=:80"] } } }),
    expectedMessage:
      "spec.monitoring.exporter.args: is managed by Porpoise; got --web.listen-address=:80. Remove it.",
  },
  {
    existing: [clusterFixture({ instances: 1 })],
    patch: { spec: { storage: { storageClass: "fast" } } },
    expectedMessage:
      "spec.storage.storageClass: requires rebuilding instances, but the cluster cannot tolerate an instance being down; got default -> fast. Set spec.instances: 3 first, or create a new cluster.",
  },
  {
    create: clusterFixture({
      bootstrap: { restore: { backup: "nightly", to: { time: "2126-11-13T02:30:00Z" } } },
    }),
    expectedMessage:
      "spec.bootstrap.restore.to.time: is in the future; got 2126-11-13T02:30:00Z. Use a time in the past, or set latest: true.",
  },
  {
    create: clusterFixture({ bootstrap: { restore: { backup: "nightly", to: { gtid: "23" } } } }),
    expectedMessage:
      "spec.bootstrap.restore.to.gtid: must be a GTID set; got 23. Use a value such as uuid:23.",
  },
  {
    create: clusterFixture({ bootstrap: { restore: { backup: "nightly", to: { beforeGtid: "23" } } } }),
    expectedMessage:
      "spec.bootstrap.restore.to.beforeGtid: must be a single GTID; got 23. Use a value such as uuid:23.",
  },
  {
    create: clusterFixture({
      bootstrap: { restore: { backup: "nightly", skipGtids: "3e11fa47-71ca-11e1-9e33-c80aa9429562:23" } },
    }),
    expectedMessage:
      "spec.bootstrap.restore.skipGtids: requires a recovery target, because transactions can be skipped only during binary log replay. Set spec.bootstrap.restore.to.",
  },
  {
    existing: [clusterFixture({ bootstrap: { restore: { backup: "nightly" } } })],
    patch: { spec: { bootstrap: { restore: { backup: "other" } } } },
    expectedMessage:
      "spec.bootstrap.restore: cannot be changed until the cluster is initialised. Wait until shop is Ready, or delete and recreate it.",
  },
  {
    create: clusterFixture({ bootstrap: { init: { database: "mysql" } } }),
    expectedMessage:
      "spec.bootstrap.init.database: is reserved for MySQL or Porpoise; got mysql. Choose another name.",
  },
  {
    create: clusterFixture({ bootstrap: { init: { owner: "root" } } }),
    expectedMessage:
      "spec.bootstrap.init.owner: is reserved for MySQL or Porpoise; got root. Choose another name.",
  },
  {
    create: clusterFixture({ bootstrap: { init: { charset: "latin1", collation: "utf8mb4_bin" } } }),
    expectedMessage:
      "spec.bootstrap.init.collation: does not match character set latin1; got utf8mb4_bin. Remove the charset or the collation.",
  },
  {
    create: resourceFixture("MySQLBackup", { path: "shop/monday" }),
    expectedMessage: "spec.path: not supported yet; got shop/monday. Remove it.",
  },
  {
    existing: [
      { kind: "MySQLBackupStore", name: "shared", namespace: "platform", spec: { gcs: { bucket: "mysql" } } },
    ],
    create: clusterFixture({
      backup: { stores: [{ name: "main", ref: { name: "shared", namespace: "platform" } }] },
    }),
    namespace: "retail",
    expectedMessage:
      "spec.backup.stores[0].ref: MySQLBackupStore platform/shared does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shared.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "*/90 * * * *" }),
    expectedMessage:
      "spec.schedule: steps cannot be greater than maximum value of part (60); got */90 * * * *. Use a value such as 30 2 * * *.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", timeZone: "Europe/Berlim" }),
    expectedMessage:
      "spec.timeZone: unknown time zone; got Europe/Berlim. Use a value such as Europe/Berlin.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", { backup: "nightly", confirm: "shop", databases: ["mysql"] }),
    expectedMessage: "spec.databases: is reserved; got mysql. List only application databases.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      into: "app",
      tables: [{ database: "app", name: "orders" }],
    }),
    expectedMessage:
      "spec.into: must differ from the database of table app.orders; got app. Choose another database, or remove into to restore the table in place.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      into: "app_recovered",
      tables: [
        { database: "app", name: "orders" },
        { database: "web", name: "orders" },
      ],
    }),
    expectedMessage:
      "spec.tables[1]: would have the same name in app_recovered as app.orders; got web.orders. Restore the two tables separately, into different databases.",
  },
];
