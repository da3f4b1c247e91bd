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
  rest: { provisioner: "none", allowVolumeExpansion: false },
};

export const WEBHOOK_REJECTION_CASES: readonly AdmissionCase[] = [
  ...VERSION_REJECTION_CASES,
  ...REPLICATION_SOURCE_CASES,
  {
    create: clusterFixture({ backup: { stores: [{ name: "main", s3: { bucket: "s3://shop" } }] } }),
    says: "spec.backup.stores[0].s3.bucket: is not a bucket name; got s3://shop. Give only the name, such as shop-mysql, and put folders in prefix.",
  },
  {
    create: clusterFixture({ tls: { sans: ["db.example.com:3306"] } }),
    says: "spec.tls.sans[0]: is not a host name or IP address; got db.example.com:3306. Remove any scheme, port and path.",
  },
  {
    create: clusterFixture({ services: { primary: { type: "LoadBalancer", sourceRanges: ["10.0.0.1"] } } }),
    says: "spec.services.primary.sourceRanges[0]: is not a network in CIDR notation; got 10.0.0.1. Use a value such as 10.0.0.0/8, or 10.1.2.3/32 for one address.",
  },
  {
    create: clusterFixture({ trustedNamespaces: ["team-*"] }),
    says: 'spec.trustedNamespaces[0]: is not a namespace name; got team-*. List each namespace by name, or use "*" for all.',
  },
  {
    create: clusterFixture({ config: { character_set_server: "utf-8" } }),
    says: "spec.config.character_set_server: is not a MySQL character set; got utf-8. Use utf8mb4.",
  },
  {
    create: resourceFixture("MySQLDatabase", { collation: "utf8mb4_unicode_cs" }),
    says: "spec.collation: is not a MySQL collation; got utf8mb4_unicode_cs. Use utf8mb4_unicode_ci.",
  },
  {
    create: clusterFixture({ topology: "async", services: { binlog: {} } }),
    says: "spec.services.binlog: cannot protect consumers if a failover can lose committed transactions; got topology: async. Use topology: raft, or remove services.binlog and read from the primary.",
  },
  {
    create: clusterFixture({ logs: { slow: {} }, config: { long_query_time: 2 } }),
    says: "spec.config.long_query_time: is already controlled by spec.logs; got 2. Remove one of the two.",
  },
  {
    there: [clusterFixture()],
    create: clusterFixture({}, { name: "shop-primary" }),
    says: "metadata.name: Service shop-primary belongs to cluster shop; got shop-primary. Choose a different value.",
  },
  {
    there: [clusterFixture({}, { name: "shop-eu" })],
    create: clusterFixture({ readReplicas: [{ name: "eu" }] }),
    says: "spec.readReplicas[0].name: Service shop-eu belongs to cluster shop-eu; got eu. Choose a different value.",
  },
  {
    there: [clusterFixture({ storage: { size: "200Gi" } })],
    patch: { spec: { storage: { size: "100Gi" } } },
    says: "spec.storage.size: volumes cannot shrink; got 200Gi -> 100Gi. Revert the change, or set annotation porpoise.dev/allow: shrink to rebuild the instances.",
  },
  {
    there: [
      clusterFixture({ storage: { size: "200Gi", storageClass: "fast" } }),
      NON_EXPANDABLE_STORAGE_CLASS,
    ],
    patch: { spec: { storage: { size: "300Gi" } } },
    says: "spec.storage.size: StorageClass fast does not allow volume expansion; got 300Gi. Switch to a StorageClass that does.",
  },
  {
    create: clusterFixture({ storage: { autoGrow: { max: "5Gi" } } }),
    says: "spec.storage.autoGrow.max: is below the volume size of 10Gi; got 5Gi. Set 10Gi or more.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: {}, storageClass: "fast" } }),
    says: "spec.storage.storageClass: requires persistent volumes and cannot be combined with storage.emptyDir; got fast. Remove one of the two.",
  },
  {
    there: [clusterFixture({ storage: { emptyDir: {} } })],
    patch: { spec: { stopped: true } },
    says: "spec.stopped: stopping a cluster that uses storage.emptyDir would lose all data; got true. Remove it, or delete the cluster.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: { sizeLimit: "10Gi" } } }),
    says: "spec.storage.emptyDir.sizeLimit: Kubernetes would evict all instances at about the same time when they reach this limit; got 10Gi. Remove it, or set emptyDir.medium: Memory.",
  },
  // Fields without a type in the schema.
  {
    create: clusterFixture({ resources: { requests: { cpu: "4 cores" } } }),
    says: "spec.resources.requests.cpu: must be a number of cores; got 4 cores. Use a value such as 4 or 500m.",
  },
  {
    create: clusterFixture({ resources: { limits: { cpu: -1 } } }),
    says: "spec.resources.limits.cpu: must be a number of cores; got -1. Use a value such as 4 or 500m.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "eu", resources: { requests: { cpu: true } } }] }),
    says: "spec.readReplicas[0].resources.requests.cpu: must be a number of cores; got true. Use a value such as 4 or 500m.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "eu", delay: "1 hour" }] }),
    says: "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  },
  {
    create: clusterFixture({ replicaOf: { cluster: "west", delay: "1 hour" } }),
    says: "spec.replicaOf.delay: must be a whole number of s, m, h or d; got 1 hour. Use a value such as 1h.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "eu", delay: 90 }] }),
    says: "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 90. Use a value such as 1h.",
  },
  {
    there: [clusterFixture({ instances: 5 }, { status: TWO_MEMBERS_DOWN_STATUS })],
    patch: { spec: { instances: 3 } },
    says: "spec.instances: 3 of 5 voters are reachable, and the quorum needs all of them; got 5 -> 3. Repair shop-0, shop-1 first.",
  },
  {
    there: [clusterFixture({}, { status: ONE_VOLUME_DELETED_STATUS })],
    patch: { spec: { stopped: true } },
    says: "spec.stopped: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got true. Wait until StorageHealthy is True.",
  },
  {
    there: [clusterFixture({}, { status: ONE_VOLUME_DELETED_STATUS })],
    create: resourceFixture("MySQLOperation", { type: "stop" }),
    says: "spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got stop. Wait until StorageHealthy is True.",
  },
  {
    there: [clusterFixture({}, { status: TWO_VOLUMES_DELETED_STATUS })],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-2"] } }),
    says: "spec.rebuild.instances: has the only volume that is not deleted; got shop-2. Wait until StorageHealthy is True.",
  },
  {
    create: clusterFixture({ config: { log_bin: "OFF" } }),
    says: "spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    create: clusterFixture({ config: { "rpl-semi-sync-source-enabled": false } }),
    says: "spec.config.rpl-semi-sync-source-enabled: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    create: clusterFixture({ config: { innodb_log_file_size: "1G" } }),
    says: "spec.config.innodb_log_file_size: unknown to MySQL 9.7.4. Use innodb_redo_log_capacity.",
  },
  {
    create: clusterFixture({
      resources: { requests: { memory: "16Gi" }, limits: { memory: "16Gi" } },
      config: { innodb_buffer_pool_size: "20G" },
    }),
    says: "spec.config.innodb_buffer_pool_size: needs more than the container's memory of 16Gi; got 20G. Set 12G or less.",
  },
  {
    create: clusterFixture({ config: { max_connections: 0 } }),
    says: "spec.config.max_connections: must be 1 to 100000; got 0. Set 1 or more.",
  },
  {
    create: clusterFixture({ config: { sql_mode: "70%" } }),
    says: "spec.config.sql_mode: is not a size, so it cannot be a percentage of memory; got 70%. Use a literal value.",
  },
  {
    create: clusterFixture({ config: { innodb_redo_log_capacity: "16G" } }),
    says: "spec.config.innodb_redo_log_capacity: leaves no space for data on the 10Gi volume; got 16G. Set 2560M or less.",
  },
  {
    create: clusterFixture({ config: { innodb_flush_method: "nosync" } }),
    says: "spec.config.innodb_flush_method: can lose commits in a power failure; got nosync. Set O_DIRECT.",
  },
  {
    create: clusterFixture({ config: { max_connections: 100, "max-connections": 200 } }),
    says: "spec.config.max_connections: is set twice with different spellings; got max-connections too. Remove one.",
  },
  {
    create: clusterFixture({ resources: { limits: { cpu: "250m" } } }),
    says: "spec.resources.limits.cpu: is below the request of 500m; got 250m. Set 500m or more, or lower the request.",
  },
  {
    create: clusterFixture({ pod: { env: [{ name: "NODE_OPTIONS", value: "--inspect" }] } }),
    says: "spec.pod.env[0].name: is reserved; got NODE_OPTIONS. Choose a different value.",
  },
  {
    create: clusterFixture({ pod: { sidecars: [{ name: "mysql" }] } }),
    says: "spec.pod.sidecars[0].name: is reserved; got mysql. Choose a different value.",
  },
  {
    create: clusterFixture({ pod: { sidecars: [{ name: "x", ports: [{ containerPort: 3306 }] }] } }),
    says: "spec.pod.sidecars[0].ports[0].containerPort: is reserved; got 3306. Choose a different value.",
  },
  {
    create: clusterFixture({ readReplicas: [{ name: "r", pod: { volumes: [{ name: "data" }] } }] }),
    says: "spec.readReplicas[0].pod.volumes[0].name: is reserved; got data. Choose a different value.",
  },
  {
    create: clusterFixture({ pod: { labels: { "porpoise.dev/role": "primary" } } }),
    says: "spec.pod.labels[porpoise.dev/role]: is reserved; got porpoise.dev/role. Choose a different value.",
  },
  {
    create: clusterFixture({ inheritedMetadata: { labels: { chart: "1.0+abc" } } }),
    says: 'spec.inheritedMetadata.labels.chart: is not a valid label value; got 1.0+abc. Use up to 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.',
  },
  {
    there: [clusterFixture({ deletion: { protect: true } })],
    remove: true,
    says: "shop has deletion protection enabled. Set spec.deletion.protect: false first.",
  },
  {
    create: clusterFixture({ encryption: { keyring: { file: "/keys/keyring" } } }),
    says: "spec.encryption.keyring.file: is not in a volume of spec.keyProvider; got /keys/keyring. Add its directory to spec.keyProvider.volumeMounts.",
  },
  {
    there: [clusterFixture()],
    create: resourceFixture("MySQLDatabase", { encrypted: true }),
    says: "spec.encrypted: cluster shop has no spec.encryption; got true. Remove it, or use an encrypted cluster.",
  },
  {
    create: resourceFixture("MySQLUser", { grants: [{ scope: "*.*", privileges: ["SUPER"] }] }),
    says: "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
  },
  {
    namespace: "retail",
    there: [resourceFixture("MySQLUser", {}, "api"), clusterFixture()],
    create: resourceFixture("MySQLUser", { name: "api" }),
    says: "spec.name: api@% in cluster shop is already managed by MySQLUser retail/api. Edit that resource instead.",
  },
  {
    namespace: "retail",
    there: [clusterFixture({}, { namespace: "platform" })],
    create: resourceFixture("MySQLUser", { clusterNamespace: "platform" }),
    says: "spec.clusterNamespace: platform/shop does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shop.",
  },
  {
    namespace: "retail",
    there: [clusterFixture({ allowedNamespaces: ["retail"] }, { name: "open", namespace: "platform" })],
    create: resourceFixture("MySQLUser", {
      cluster: "open",
      clusterNamespace: "platform",
      grants: [{ scope: "*.*", preset: "cdc" }],
    }),
    says: "spec.grants[0].scope: requires a namespace that the cluster trusts; got *.*. Limit the scope to application databases, or add retail to trustedNamespaces of platform/open.",
  },
  {
    namespace: "retail",
    create: resourceFixture("MySQLOperation", { type: "stop", cluster: "web", clusterNamespace: "platform" }),
    says: "spec.clusterNamespace: cluster platform/web does not exist. Create it first, with retail in spec.allowedNamespaces.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", { backup: "nightly" }),
    says: 'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
  },
  {
    there: [clusterFixture({}, { status: STATUS_WITH_RECOVERY_WINDOW })],
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      confirm: "shop",
      to: { time: "2026-11-01T00:00Z" },
    }),
    says: "spec.to.time: is outside the recovery window; got 2026-11-01T00:00Z. Choose 2026-11-13T02:30Z or later.",
  },
  {
    there: [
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
    says: "spec.switchover.to: is not a healthy voting replica; got shop-3. Choose shop-0 or shop-2.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "switchover", switchover: { to: "shop-1" } }),
    says: "spec.switchover.to: is already the primary; got shop-1. Choose shop-0 or shop-2.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "restart", restart: { instances: ["shop-7"] } }),
    says: "spec.restart.instances: not an instance of shop; got shop-7. Choose shop-0, shop-1 or shop-2.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "start" }),
    says: "spec.type: shop is not stopped; got start. Use restart to restart it.",
  },
  {
    there: [healthyClusterFixture({ stopped: true })],
    create: resourceFixture("MySQLOperation", { type: "stop" }),
    says: "spec.type: shop is already stopped; got stop. Use start to start it.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "promote", promote: { acceptDataLoss: true } }),
    says: "spec.promote.acceptDataLoss: applies only to mode forced; got planned. Remove it.",
  },
  {
    there: [clusterFixture({}, { status: ONE_MEMBER_DOWN_STATUS })],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-2"] } }),
    says: "spec.rebuild.instances: 2 of 3 voters are reachable, and the quorum needs all of them; got shop-2. Repair shop-0 first.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "rebuild", rebuild: { instances: ["shop-1"] } }),
    says: "spec.rebuild.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    there: [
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
    says: "spec.rebuild.instances: has the last healthy copy of the data; got shop-2. Repair another instance first.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "failover", failover: { to: "shop-0" } }),
    says: "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "fence", fence: { instances: ["shop-1"] } }),
    says: "spec.fence.instances: is the primary; got shop-1. Switch over first.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", {
      type: "reconfigure",
      reconfigure: { config: { log_bin: "OFF" } },
    }),
    says: "spec.reconfigure.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "promote" }),
    says: "spec.type: shop is not a replica cluster; got promote. Choose a cluster that has spec.replicaOf.",
  },
  {
    there: [clusterFixture({ config: { lower_case_table_names: 1 } })],
    patch: { spec: { config: { lower_case_table_names: 0 } } },
    says: "spec.config.lower_case_table_names: cannot be changed after creation. Migrate to a new cluster with replicaOf.endpoints, then promote it.",
  },
  // A field that this release does not implement.
  {
    create: clusterFixture({ logs: { resources: { limits: { cpu: "1" } } } }),
    says: 'spec.logs.resources: has no effect, because there is no logging sidecar; got {"limits":{"cpu":"1"}}. Remove it.',
  },
  {
    create: clusterFixture({ monitoring: { exporter: { collectors: ["info_schema.table"] } } }),
    says: "spec.monitoring.exporter.collectors: unknown to mysqld_exporter; got info_schema.table. Use info_schema.tables.",
  },
  {
    create: clusterFixture({ monitoring: { exporter: { args: ["--web.listen-address=:80"] } } }),
    says: "spec.monitoring.exporter.args: is managed by Porpoise; got --web.listen-address=:80. Remove it.",
  },
  {
    there: [clusterFixture({ instances: 1 })],
    patch: { spec: { storage: { storageClass: "fast" } } },
    says: "spec.storage.storageClass: requires rebuilding instances, but the cluster cannot tolerate an instance being down; got default -> fast. Set spec.instances: 3 first, or create a new cluster.",
  },
  {
    create: clusterFixture({
      bootstrap: { restore: { backup: "nightly", to: { time: "2126-11-13T02:30:00Z" } } },
    }),
    says: "spec.bootstrap.restore.to.time: is in the future; got 2126-11-13T02:30:00Z. Use a time in the past, or set latest: true.",
  },
  {
    create: clusterFixture({ bootstrap: { restore: { backup: "nightly", to: { gtid: "23" } } } }),
    says: "spec.bootstrap.restore.to.gtid: must be a GTID set; got 23. Use a value such as uuid:23.",
  },
  {
    create: clusterFixture({ bootstrap: { restore: { backup: "nightly", to: { beforeGtid: "23" } } } }),
    says: "spec.bootstrap.restore.to.beforeGtid: must be a single GTID; got 23. Use a value such as uuid:23.",
  },
  {
    create: clusterFixture({
      bootstrap: { restore: { backup: "nightly", skipGtids: "3e11fa47-71ca-11e1-9e33-c80aa9429562:23" } },
    }),
    says: "spec.bootstrap.restore.skipGtids: requires a recovery target, because transactions can be skipped only during binary log replay. Set spec.bootstrap.restore.to.",
  },
  {
    there: [clusterFixture({ bootstrap: { restore: { backup: "nightly" } } })],
    patch: { spec: { bootstrap: { restore: { backup: "other" } } } },
    says: "spec.bootstrap.restore: cannot be changed until the cluster is initialised. Wait until shop is Ready, or delete and recreate it.",
  },
  {
    create: clusterFixture({ bootstrap: { init: { database: "mysql" } } }),
    says: "spec.bootstrap.init.database: is reserved for MySQL or Porpoise; got mysql. Choose another name.",
  },
  {
    create: clusterFixture({ bootstrap: { init: { owner: "root" } } }),
    says: "spec.bootstrap.init.owner: is reserved for MySQL or Porpoise; got root. Choose another name.",
  },
  {
    create: clusterFixture({ bootstrap: { init: { charset: "latin1", collation: "utf8mb4_bin" } } }),
    says: "spec.bootstrap.init.collation: does not match character set latin1; got utf8mb4_bin. Remove the charset or the collation.",
  },
  {
    create: resourceFixture("MySQLBackup", { path: "shop/monday" }),
    says: "spec.path: not supported yet; got shop/monday. Remove it.",
  },
  {
    there: [
      {
        kind: "MySQLBackupStore",
        name: "shared",
        namespace: "platform",
        spec: { gcs: { bucket: "mysql" } },
      },
    ],
    create: clusterFixture({
      backup: { stores: [{ name: "main", ref: { name: "shared", namespace: "platform" } }] },
    }),
    namespace: "retail",
    says: "spec.backup.stores[0].ref: MySQLBackupStore platform/shared does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shared.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "*/90 * * * *" }),
    says: "spec.schedule: steps cannot be greater than maximum value of part (60); got */90 * * * *. Use a value such as 30 2 * * *.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", timeZone: "Europe/Berlim" }),
    says: "spec.timeZone: unknown time zone; got Europe/Berlim. Use a value such as Europe/Berlin.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", { backup: "nightly", confirm: "shop", databases: ["mysql"] }),
    says: "spec.databases: is reserved; got mysql. List only application databases.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      into: "app",
      tables: [{ database: "app", name: "orders" }],
    }),
    says: "spec.into: must differ from the database of table app.orders; got app. Choose another database, or remove into to restore the table in place.",
  },
  {
    there: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      into: "app_recovered",
      tables: [
        { database: "app", name: "orders" },
        { database: "web", name: "orders" },
      ],
    }),
    says: "spec.tables[1]: would have the same name in app_recovered as app.orders; got web.orders. Restore the two tables separately, into different databases.",
  },
];
