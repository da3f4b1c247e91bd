/** Requests that return advice or a plan, each with a line of the expected response. */
import { NO_GROWTH } from "./byWebhook";
import { cluster, of, well, type Case } from "./things";

const GONE = { phase: "Succeeded", location: "s3://shop-mysql/nightly" };

/** The warning is expected whether or not the request is accepted. */
export const WARNED: readonly Case[] = [
  {
    create: cluster({ instances: 2 }),
    says: "advice: 2 instances, no witness: no automatic failover. Add witness: {}.",
  },
  {
    create: cluster({ instances: 4 }),
    says: "advice: 4 voters survive one loss, as 3 do. Use 3, 5, or a witness.",
  },
  {
    create: cluster({ pod: { terminationGracePeriodSeconds: 30 } }),
    says: "advice: MySQL may be killed after 30 s, and has to recover then. Set terminationGracePeriodSeconds: 60 or more.",
  },
  {
    create: cluster({ config: { wait_timeout: "10m" } }),
    says: "advice: config.wait_timeout counts seconds, and 10m of them are 10485760. Set 600.",
  },
  {
    create: cluster({ config: { replica_parallel_workers: 128 } }),
    says: "advice: config.replica_parallel_workers stays 64: more hold up each failover.",
  },
  {
    create: cluster({
      backup: { stores: [{ name: "main", gcs: { bucket: "mysql" } }], archive: { interval: "30m" } },
      config: { binlog_expire_logs_seconds: 3600 },
    }),
    says: "advice: binary logs may be deleted before they are archived. Use an interval of 15m or less.",
  },
  {
    create: cluster({ logs: { audit: true } }),
    says: "advice: MySQL writes every statement to the volume for this: measure what it costs.",
  },
  {
    create: cluster({ logs: { slow: {}, values: true } }),
    says: "advice: printed statements have their values, whoever may read the logs.",
  },
  {
    create: cluster({ storage: { storageClass: "slow" } }),
    says: "advice: StorageClass slow does not exist; this waits for it.",
  },
  {
    there: [NO_GROWTH],
    create: cluster({ storage: { storageClass: "fast", autoGrow: { max: "2Ti" } } }),
    says: "advice: StorageClass fast cannot expand: autoGrow can do nothing.",
  },
  {
    create: cluster({ storage: { emptyDir: {} } }),
    says: "advice: data are lost when 2 pods end at once.",
  },
  {
    there: [well()],
    patch: { spec: { backup: { stores: [{ name: "main", gcs: { bucket: "mysql" } }] } } },
    says: "plan: archives binary logs to main every 30s; any moment of the last 7d can be restored",
  },
  {
    create: cluster({ bootstrap: { restore: { backup: "nightly" } } }),
    says: "plan: shop begins with backup nightly, unless its volumes were kept",
  },
  {
    there: [well()],
    create: of("MySQLOperation", { type: "restart", timeout: "999999d" }),
    says: "advice: timeout 999999d counts as 7d, the longest there is.",
  },
  { create: of("MySQLUser"), says: "advice: cluster shop does not exist; this waits for it." },
  {
    there: [well()],
    create: of("MySQLBackup", { store: "main" }),
    says: "advice: store main of cluster shop does not exist; this waits for it.",
  },
  {
    there: [
      {
        kind: "MySQLBackup",
        name: "nightly",
        spec: { cluster: "shop", deletionPolicy: "delete" },
        status: GONE,
      },
      well(),
    ],
    remove: true,
    says: "advice: nightly is the last backup of shop: nothing can be restored.",
  },
  {
    there: [well({ config: { max_connections: 500 } })],
    patch: { spec: { config: { max_connections: 800 } } },
    says: "plan: online: config.max_connections 500 -> 800 on 3 instances",
  },
  {
    there: [well()],
    patch: { spec: { config: { innodb_page_cleaners: 2 } } },
    says: "plan: restart: shop-2, shop-0, switchover, shop-1 (config.innodb_page_cleaners)",
  },
  {
    there: [well({ storage: { scaleIn: "delete" } })],
    patch: { spec: { instances: 2 } },
    says: "plan: remove: shop-2 and its volume; voters 3 -> 2",
  },
  {
    there: [{ ...well({ version: "9.7" }), manager: "argocd-controller" }],
    patch: { spec: { version: "9.7.4" } },
    says: "advice: argocd manages spec.version and will undo this. Change it there.",
  },
  { there: [well()], patch: { metadata: { labels: { team: "shop" } } }, says: "plan: nothing changes" },
  { there: [well()], remove: true, says: "plan: delete: 3 instances; volumes stay" },
  {
    there: [well(), ...Array.from({ length: 12 }, (_, i) => of("MySQLBackup", {}, `nightly-${i}`))],
    remove: true,
    says: "plan: delete: 3 instances; volumes and 12 backups stay",
  },
  {
    create: of("MySQLBackupSchedule", { schedule: "0 2 30 2 *" }),
    says: "advice: 0 2 30 2 * never comes. Write it as 30 2 * * *.",
  },
  {
    create: cluster({ topology: "async" }),
    says: "advice: async can lose the last commits at a failover.",
  },
];
