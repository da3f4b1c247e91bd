/** Requests that return advice or a plan, each with a line of the expected response. */
import { NON_EXPANDABLE_STORAGE_CLASS } from "./webhookCases";
import { clusterFixture, resourceFixture, healthyClusterFixture, type AdmissionCase } from "./fixtures";

const SUCCEEDED_BACKUP_STATUS = { phase: "Succeeded", path: "nightly", location: "s3://shop-mysql/nightly" };

/** The warning is expected whether or not the request is accepted. */
export const ADMISSION_WARNING_CASES: readonly AdmissionCase[] = [
  {
    create: clusterFixture({ instances: 2 }),
    expectedMessage: "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
  },
  {
    create: clusterFixture({ instances: 4 }),
    expectedMessage: "advice: 4 voters tolerate only 1 failure, the same as 3. Use 3, 5, or a witness.",
  },
  {
    create: clusterFixture({ pod: { terminationGracePeriodSeconds: 30 } }),
    expectedMessage:
      "advice: MySQL may be killed after 30 s and need crash recovery. Set terminationGracePeriodSeconds: 60 or more.",
  },
  {
    create: clusterFixture({ config: { wait_timeout: "10m" } }),
    expectedMessage:
      "advice: config.wait_timeout is in seconds, and MySQL reads 10m as 10485760 seconds. Set 600.",
  },
  {
    create: clusterFixture({ config: { replica_parallel_workers: 128 } }),
    expectedMessage:
      "advice: Porpoise overrides config.replica_parallel_workers with 64: more workers delay every failover.",
  },
  {
    create: clusterFixture({
      backup: { stores: [{ name: "main", gcs: { bucket: "mysql" } }], archive: { interval: "30m" } },
      config: { binlog_expire_logs_seconds: 3600 },
    }),
    expectedMessage:
      "advice: binary logs may be deleted before they are archived. Use an interval of 15m or less.",
  },
  {
    create: clusterFixture({ maintenance: { hours: [{ schedule: "0 3 * * 0", duration: "2h" }] } }),
    expectedMessage:
      "advice: MySQL runs only during maintenance.hours. For a maintenance window, use maintenance.windows.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", keep: { for: "6m" } }),
    expectedMessage:
      "advice: with keep.for 6m, a backup can be deleted when it is 6 minutes old. m means minutes; for months, write 180d.",
  },
  {
    create: clusterFixture({ pdb: { maxUnavailable: 2 } }),
    expectedMessage:
      "advice: node drains may evict 2 of 3 voters at once, which stops writes. Set pdb.maxUnavailable: 1.",
  },
  {
    create: clusterFixture({ tls: { required: true }, config: { require_secure_transport: false } }),
    expectedMessage:
      "advice: config.require_secure_transport overrides tls.required, so clients can connect without TLS. Remove it.",
  },
  {
    create: clusterFixture({ logs: { audit: true } }),
    expectedMessage:
      "advice: the general and audit logs write every statement to the data volume. Measure the overhead.",
  },
  {
    create: clusterFixture({ logs: { slow: {}, values: true } }),
    expectedMessage:
      "advice: logged statements include literal values, which anyone who can read the pod logs will see.",
  },
  {
    create: clusterFixture({ storage: { storageClass: "slow" } }),
    expectedMessage: "advice: StorageClass slow does not exist. Porpoise will wait until it is created.",
  },
  {
    existing: [NON_EXPANDABLE_STORAGE_CLASS],
    create: clusterFixture({ storage: { storageClass: "fast", autoGrow: { max: "2Ti" } } }),
    expectedMessage: "advice: StorageClass fast does not allow volume expansion, so autoGrow has no effect.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: {} } }),
    expectedMessage: "advice: with storage.emptyDir, data is lost if 2 pods are deleted at the same time.",
  },
  {
    existing: [healthyClusterFixture()],
    patch: { spec: { backup: { stores: [{ name: "main", gcs: { bucket: "mysql" } }] } } },
    expectedMessage:
      "plan: nothing can be restored until a MySQLBackup or MySQLBackupSchedule has taken a backup",
  },
  {
    create: clusterFixture({ bootstrap: { restore: { backup: "nightly" } } }),
    expectedMessage: "plan: shop is restored from backup nightly, unless it has retained volumes",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLOperation", { type: "restart", timeout: "999999d" }),
    expectedMessage: "advice: timeout 999999d is capped at the maximum of 7d.",
  },
  {
    create: resourceFixture("MySQLUser"),
    expectedMessage: "advice: cluster shop does not exist. Porpoise will wait until it is created.",
  },
  {
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLBackup", { store: "main" }),
    expectedMessage:
      "advice: store main of cluster shop does not exist. Porpoise will wait until it is created.",
  },
  {
    existing: [
      {
        kind: "MySQLBackup",
        name: "nightly",
        spec: { cluster: "shop", deletionPolicy: "delete" },
        status: SUCCEEDED_BACKUP_STATUS,
      },
      healthyClusterFixture(),
    ],
    remove: true,
    expectedMessage:
      "advice: nightly is the last backup of shop. After this deletion, the cluster cannot be restored.",
  },
  {
    existing: [healthyClusterFixture({ config: { max_connections: 500 } })],
    patch: { spec: { config: { max_connections: 800 } } },
    expectedMessage: "plan: online: config.max_connections 500 -> 800 on 3 instances",
  },
  {
    existing: [healthyClusterFixture()],
    patch: { spec: { config: { innodb_page_cleaners: 2 } } },
    expectedMessage: "plan: restart: shop-2, shop-0, switchover, shop-1 (config.innodb_page_cleaners)",
  },
  {
    existing: [healthyClusterFixture({ storage: { scaleIn: "delete" } })],
    patch: { spec: { instances: 2 } },
    expectedMessage: "plan: remove: shop-2 and its volume; voters 3 -> 2",
  },
  {
    existing: [{ ...healthyClusterFixture({ version: "9.7" }), fieldManager: "argocd-controller" }],
    patch: { spec: { version: "9.7.4" } },
    expectedMessage:
      "advice: argocd manages spec.version and will revert this change. Change the source manifest instead.",
  },
  {
    existing: [healthyClusterFixture()],
    patch: { metadata: { labels: { team: "shop" } } },
    expectedMessage: "plan: nothing changes",
  },
  {
    existing: [healthyClusterFixture()],
    remove: true,
    expectedMessage: "plan: delete: 3 instances; volumes are kept",
  },
  {
    existing: [
      healthyClusterFixture(),
      ...Array.from({ length: 12 }, (_, i) => resourceFixture("MySQLBackup", {}, `nightly-${i}`)),
    ],
    remove: true,
    expectedMessage: "plan: delete: 3 instances; volumes and 12 backups are kept",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "0 2 30 2 *" }),
    expectedMessage:
      "advice: 0 2 30 2 * never matches a date, so no backups will be taken. Use a value such as 30 2 * * *.",
  },
  {
    create: clusterFixture({ topology: "async" }),
    expectedMessage: "advice: with topology async, a failover can lose the most recent commits.",
  },
];
