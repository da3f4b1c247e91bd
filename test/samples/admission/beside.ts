/** Cases for the schema rules that docs/admission.md does not list individually. */
import { FIXED, MISPLACED } from "./fixed";
import { cluster, of, type Case, type Thing } from "./things";

const refused = (create: Thing, says: string): Case => ({ create, says });
const bootstrap = (from: object) => cluster({ bootstrap: from });
const primary = (service: object) => cluster({ services: { primary: service } });
const pool = (more: object) => cluster({ readReplicas: [{ name: "eu", ...more }] });
const backup = (spec: object) => of("MySQLBackup", spec);
const database = (spec: object) => of("MySQLDatabase", spec);
const operation = (spec: object) => of("MySQLOperation", { type: "stop", ...spec });
const restore = (spec: object) => of("MySQLRestore", { backup: "nightly", ...spec });
const schedule = (spec: object) => of("MySQLBackupSchedule", { schedule: "30 2 * * *", ...spec });
const schedules = (template: object) => schedule({ template });

const NAMES: readonly Case[] = [
  refused(
    cluster({}, { name: "shop.eu" }),
    "metadata.name: must be a DNS label of at most 32 characters; got shop.eu. Use small letters, digits and dashes, a letter first.",
  ),
  refused(
    of("MySQLBackup", {}, "a".repeat(64)),
    "metadata.name: must have at most 63 characters; got 64. Shorten it.",
  ),
  refused(
    of("MySQLBackupSchedule", { schedule: "30 2 * * *" }, "a".repeat(51)),
    "metadata.name: must have at most 50 characters; got 51. Shorten it.",
  ),
  refused(
    of("MySQLRestore", { backup: "nightly" }, "a".repeat(51)),
    "metadata.name: must have at most 50 characters; got 51. Shorten it.",
  ),
  refused(
    of("MySQLDatabase", {}, "a".repeat(65)),
    "spec.name: must have at most 64 characters; got 65 of metadata.name. Set spec.name.",
  ),
  refused(
    database({ name: "a b" }),
    "spec.name: must be letters, digits and _ - $; got a b. Choose another.",
  ),
  refused(
    of("MySQLUser", { roles: ["a b"] }),
    "spec.roles: must be letters, digits and _ . - $; got a b. Choose another.",
  ),
  refused(pool({ name: "proxy" }), "spec.readReplicas.name: reserved; got proxy. Choose another."),
  refused(
    operation({ cluster: "Shop" }),
    "spec.cluster: must be the name of a MySQLCluster; got Shop. Use small letters, digits and dashes.",
  ),
  refused(
    operation({ clusterNamespace: "Retail" }),
    "spec.clusterNamespace: must be the name of a namespace; got Retail. Use small letters, digits and dashes.",
  ),
];

const CLUSTERS: readonly Case[] = [
  refused(
    cluster({ failover: { wait: "30s" } }),
    "spec.failover.wait: needs topology async; got raft. Remove it.",
  ),
  refused(
    cluster({ topology: "group", failover: { catchUpDelay: "20ms" } }),
    "spec.failover.catchUpDelay: needs topology raft or async; got group. Remove it.",
  ),
  refused(
    cluster({ failover: { catchUpDelay: "1s" } }),
    "spec.failover.catchUpDelay: must be 0ms to 100ms; got 1s. Write it as 20ms.",
  ),
  refused(
    cluster({ topology: "group", failover: { drainDelay: "5s" } }),
    "spec.failover.drainDelay: needs topology raft or async; got group. Remove it.",
  ),
  refused(
    cluster({ failover: { drainDelay: "2m" } }),
    "spec.failover.drainDelay: must be 0s to 60s; got 2m. Write it as 15s.",
  ),
  refused(
    cluster({ maintenance: { restarts: "window" } }),
    "spec.maintenance.windows: needed by restarts: window and upgrade: patch; got none. Add one.",
  ),
  refused(
    cluster({ update: { agent: "window" } }),
    "spec.update.agent: needs maintenance.windows; got window. Add one, or set lazy or now.",
  ),
  refused(
    cluster({ storage: { emptyDir: {}, dataSource: { name: "monday" } } }),
    "spec.storage: takes one of emptyDir, dataSource; got both. Keep one.",
  ),
  refused(
    cluster({ tls: { issuer: { name: "ours" }, secretName: "mine" } }),
    "spec.tls: takes one of issuer, secretName; got both. Keep one.",
  ),
  refused(
    cluster({ backup: { stores: [{ name: "main" }] } }),
    "spec.backup.stores[main]: takes one of s3, gcs, azure, pvc, nfs, ref; got none. Name one.",
  ),
  refused(
    pool({ instances: 6 }),
    "spec.readReplicas.instances: must be 1 to 5; got 6. Remove the pool, or make another.",
  ),
  refused(
    { kind: "MySQLReadPool", name: "trial", spec: { cluster: "shop", pool: "eu", instances: 0 } },
    "spec.instances: must be 1 to 5; got 0. To have none, remove the pool from spec.readReplicas.",
  ),
  // A rule that several fields share names only the last path segment. The API server adds the full path.
  refused(
    pool({ resources: { limits: { "ephemeral-storage": "2 Gi" } } }),
    'Invalid value: "": ephemeral-storage: must be a size; got 2 Gi. Write it as 2Gi.',
  ),
  refused(
    cluster({ configFrom: [{ key: "my.cnf" }] }),
    'Invalid value: "object": takes one of configMap, secret; got none. Name one.',
  ),
  refused(
    primary({ nodePort: 30306 }),
    'Invalid value: "object": nodePort: needs type NodePort or LoadBalancer; got 30306. Remove it, or set type.',
  ),
  refused(
    primary({ type: "NodePort", sourceRanges: ["10.0.0.0/8"] }),
    'Invalid value: "object": loadBalancerClass and sourceRanges: need type LoadBalancer; got NodePort. Remove them, or set type.',
  ),
  refused(
    cluster({ replicaOf: { cluster: "other", endpoints: [{ host: "db" }], secretName: "db" } }),
    'Invalid value: "object": takes one of cluster, endpoints; got both. Name one.',
  ),
  refused(
    cluster({ replicaOf: { namespace: "platform", endpoints: [{ host: "db" }], secretName: "db" } }),
    'Invalid value: "object": namespace: needs cluster; got no cluster. Remove it.',
  ),
  refused(
    cluster({ replicaOf: { endpoints: [{ host: "db" }] } }),
    'Invalid value: "object": endpoints: need secretName; got none. Name the Secret with username and password.',
  ),
];

const BOOTSTRAPS: readonly Case[] = [
  {
    there: [cluster({ bootstrap: { init: { database: "orders" } } })],
    patch: { spec: { bootstrap: null } },
    says: "spec.bootstrap.init: can be neither added nor taken out. Undo that.",
  },
  refused(bootstrap({}), "spec.bootstrap: takes one of init, restore, clone; got none. Name one."),
  refused(
    bootstrap({ init: {}, clone: { cluster: "other" } }),
    "spec.bootstrap: takes one of init, restore, clone; got init, clone. Keep one.",
  ),
  refused(
    bootstrap({ init: { charset: "UTF-8" } }),
    "spec.bootstrap.init.charset: must be a name of lower-case letters and digits; got UTF-8. Write it as utf8mb4.",
  ),
  refused(
    bootstrap({ init: { collation: "utf8mb4-bin" } }),
    "spec.bootstrap.init.collation: must be a name of lower-case letters, digits and _; got utf8mb4-bin. Write it as utf8mb4_bin.",
  ),
  refused(
    bootstrap({ init: { sqlFrom: ["a", "b"].map((store) => ({ store, path: "x.sql" })) } }),
    "spec.bootstrap.init.sqlFrom: can name one store; got several. Put the SQL into one.",
  ),
  refused(
    bootstrap({ init: { sqlFrom: [{ key: "x.sql" }] } }),
    'Invalid value: "object": takes one of configMap, secret, store; got none or more. Name one.',
  ),
  refused(
    bootstrap({ init: { sqlFrom: [{ store: "main" }] } }),
    'Invalid value: "object": store and path belong together, and key to a ConfigMap or Secret; got half. Name both.',
  ),
  refused(
    bootstrap({ restore: { store: "main" } }),
    "spec.bootstrap.restore: takes one of backup, store with path; got both or half. Keep one.",
  ),
  refused(
    bootstrap({ restore: { backup: "nightly", to: {} } }),
    "spec.bootstrap.restore.to: takes one of time, gtid, beforeGtid, latest; got none or more. Keep one.",
  ),
  refused(
    bootstrap({ restore: { backup: "nightly", to: { latest: false } } }),
    "spec.bootstrap.restore.to.latest: must be true; got false. Remove it.",
  ),
];

const backups = (spec: object) => cluster({ backup: spec });
const stored = (place: object) => backups({ stores: [{ name: "main", ...place }] });
const store = (spec: object, name = "trial"): Thing => ({ kind: "MySQLBackupStore", name, spec });

/** Invalid backup locations, which are tested both in a cluster and in a MySQLBackupStore. */
const PLACES: readonly (readonly [place: object, field: string, wrong: string])[] = [
  [
    { s3: { bucket: "mysql", endpoint: "minio:9000" } },
    "s3.endpoint",
    "must be an address; got minio:9000. Write it as https://s3.example.com.",
  ],
  [
    { azure: { container: "mysql", endpoint: "shop" } },
    "azure.endpoint",
    "must be an address; got shop. Write it as https://shop.blob.core.windows.net.",
  ],
  [
    { pvc: { claimName: "backups", path: "../other" } },
    "pvc.path",
    "must be names with slashes between them; got ../other. Write it as backups/shop.",
  ],
  [
    { nfs: { server: "nas", path: "exports" } },
    "nfs.path",
    "must begin with a slash; got exports. Write it as /exports/mysql.",
  ],
];

const STORES: readonly Case[] = [
  ...PLACES.flatMap(([place, field, wrong]) => [
    refused(stored(place), `spec.backup.stores.${field}: ${wrong}`),
    refused(store(place), `spec.${field}: ${wrong}`),
  ]),
  refused(
    stored({ ref: { name: "shared" }, secretName: "keys" }),
    "spec.backup.stores[main].secretName: the MySQLBackupStore has its own; got keys. Remove it.",
  ),
  refused(
    backups({ stores: [{ name: "Main", gcs: { bucket: "mysql" } }] }),
    "spec.backup.stores.name: must be small letters, digits and dashes; got Main. Choose another.",
  ),
  refused(
    backups({ from: "anyone" }),
    "spec.backup.from: must be replica, primary or an ordinal; got anyone. Write it as replica or 2.",
  ),
  refused(
    backups({ rateLimit: "fast" }),
    "spec.backup.rateLimit: must be a size; got fast. Write it as 100Mi.",
  ),
  refused(
    backups({ archive: { interval: "2h" } }),
    "spec.backup.archive.interval: must be 5s to 1h; got 2h. Write it as 30s.",
  ),
  refused(
    backups({ archive: { keep: "a week" } }),
    "spec.backup.archive.keep: must be a whole number of h or d; got a week. Write it as 7d.",
  ),
  refused(
    backups({ scratch: { size: "100GB" } }),
    "spec.backup.scratch.size: must be a size; got 100GB. Write it as 100Gi.",
  ),
  refused(
    backups({ job: { deadline: "6 hours" } }),
    "spec.backup.job.deadline: must be a whole number of s, m, h or d; got 6 hours. Write it as 6h.",
  ),
  refused(
    store({ gcs: { bucket: "mysql" } }, "a".repeat(51)),
    "metadata.name: must have at most 50 characters; got 51. Shorten it.",
  ),
  refused(
    store({}),
    'Invalid value: "object": takes one of s3, gcs, azure, pvc, nfs; got none or more. Keep one.',
  ),
  refused(
    store({ pvc: { claimName: "backups" }, allowedNamespaces: ["retail"] }),
    "spec.allowedNamespaces: a volume belongs to one namespace; got pvc. Remove it, or use nfs.",
  ),
];

/** Cases for the other kinds, mostly malformed values. */
const OTHERS: readonly Case[] = [
  refused(
    backup({ deadline: "6 hours" }),
    "spec.deadline: must be a whole number of s, m, h or d; got 6 hours. Write it as 6h.",
  ),
  refused(
    backup({ expires: "30 days" }),
    "spec.expires: must be never or a whole number of s, m, h or d; got 30 days. Write it as 30d.",
  ),
  refused(
    schedule({ timeZone: "Berlin, Germany" }),
    "spec.timeZone: must be the name of a time zone; got Berlin, Germany. Write it as Europe/Berlin.",
  ),
  refused(
    schedule({ startDeadline: "2 hours" }),
    "spec.startDeadline: must be a whole number of s, m, h or d; got 2 hours. Write it as 2h.",
  ),
  refused(
    schedules({ databases: ["shop"] }),
    "spec.template.databases: needs method dump; got clone. Remove it, or set method: dump.",
  ),
  refused(
    schedules({ from: "anyone" }),
    "spec.template.from: must be replica, primary or an ordinal. Write it as replica or 2.",
  ),
  refused(
    schedules({ deadline: "6 hours" }),
    "spec.template.deadline: must be a whole number of s, m, h or d; got 6 hours. Write it as 6h.",
  ),
  refused(
    schedules({ expires: "30 days" }),
    "spec.template.expires: must be a whole number of s, m, h or d; got 30 days. Write it as 30d.",
  ),
  refused(
    database({ charset: "UTF-8" }),
    "spec.charset: must be the name of a character set; got UTF-8. Write it as utf8mb4.",
  ),
  refused(
    database({ collation: "german-1" }),
    "spec.collation: must be the name of a collation; got german-1. Write it as utf8mb4_0900_ai_ci.",
  ),
  refused(
    operation({ timeout: "1 hour" }),
    "spec.timeout: must be a whole number of s, m, h or d; got 1 hour. Write it as 1h.",
  ),
  refused(
    operation({ ttl: "7 days" }),
    "spec.ttl: must be a whole number of s, m, h or d; got 7 days. Write it as 7d.",
  ),
  refused(
    of("MySQLRestore", { store: "main", path: "/monday" }),
    "spec.path: must be names with slashes between them; got /monday. Write it as shop/2026/monday.",
  ),
  refused(
    restore({ to: { gtid: "23" } }),
    "spec.to.gtid: must be one transaction; got 23. Write it as uuid:23.",
  ),
  refused(
    restore({ to: { beforeGtid: "23" } }),
    "spec.to.beforeGtid: must be one transaction; got 23. Write it as uuid:23.",
  ),
  refused(
    restore({ to: { latest: false } }),
    "spec.to.latest: must be true; got false. Remove it, or set true.",
  ),
  refused(
    restore({ skipGtids: "23" }),
    "spec.skipGtids: must be a set of transactions. Write it as uuid:23 or uuid:23-25,uuid:40.",
  ),
];

export const BESIDE: readonly Case[] = [
  ...NAMES,
  ...CLUSTERS,
  ...BOOTSTRAPS,
  ...STORES,
  ...OTHERS,
  ...FIXED,
  ...MISPLACED,
  refused(
    restore({ followed: true }),
    "spec.followed: is true, and takes all data as they are now. Remove backup, store, to, databases and skipGtids.",
  ),
  {
    there: [restore({ backup: undefined, followed: true })],
    patch: { spec: { followed: false } },
    says: "spec.followed: fixed at creation. Make a new MySQLRestore.",
  },
  refused(
    cluster({ replicaOf: { clusterId: "west", store: "shared" } }),
    "spec.replicaOf.clusterId: must be a UUID; got west. Copy status.clusterId of the other cluster.",
  ),
  {
    there: [operation({ cancel: true })],
    patch: { spec: { cancel: false } },
    says: "spec.cancel: cannot be taken back. Make a new MySQLOperation.",
  },
];
