/** Cases for immutable fields and for the type-specific blocks of MySQLOperation. */
import { cluster, of, type Case } from "./things";

type Fields = Readonly<Record<string, readonly [before: unknown, after: unknown]>>;

/** The cluster that a resource refers to cannot be changed. */
const OWNER: Fields = { cluster: ["shop", "other"], clusterNamespace: ["retail", "platform"] };

const MONDAY = { time: "2026-11-09T02:30Z" };
const TUESDAY = { time: "2026-11-10T02:30Z" };
const [FIRST, SECOND] = [23, 24].map((number) => `3e11fa47-71ca-11e1-9e33-c80aa9429562:${number}`);

/** `rest` holds the fields that the object needs to pass the other rules. */
const FIELDS: readonly (readonly [kind: string, rest: object, fields: Fields])[] = [
  ["MySQLDatabase", {}, OWNER],
  ["MySQLReadPool", { pool: "eu" }, { cluster: ["shop", "other"], pool: ["eu", "us"] }],
  ["MySQLBackupSchedule", { schedule: "30 2 * * *" }, OWNER],
  ["MySQLBackup", {}, { ...OWNER, store: ["main", "other"], path: ["monday", "tuesday"] }],
  ["MySQLBackup", {}, { from: ["replica", "primary"], deadline: ["6h", "7h"] }],
  ["MySQLBackup", { method: "dump" }, { databases: [["shop"], ["web"]] }],
  [
    "MySQLRestore",
    { backup: "nightly" },
    { ...OWNER, to: [MONDAY, TUESDAY], databases: [["shop"], ["web"]] },
  ],
  ["MySQLRestore", { backup: "nightly" }, { skipGtids: [FIRST, SECOND], confirm: ["shop", "other"] }],
  [
    "MySQLRestore",
    { store: "main", path: "monday" },
    { store: ["main", "other"], path: ["monday", "tuesday"] },
  ],
  ["MySQLOperation", { type: "stop" }, { ...OWNER, at: ["now", "window"], timeout: ["1h", "2h"] }],
  ["MySQLOperation", { type: "restart" }, { force: [false, true] }],
];

/** Each block of a MySQLOperation belongs to the type with the same name. */
const BLOCKS: Fields = {
  switchover: [{ to: "shop-1" }, { to: "shop-2" }],
  failover: [{ to: "shop-1" }, { to: "shop-2" }],
  restart: [{ instances: ["shop-1"] }, { instances: ["shop-2"] }],
  rebuild: [{ instances: ["shop-1"] }, { instances: ["shop-2"] }],
  upgrade: [{ version: "9.7.4" }, { version: "9.7.5" }],
  reconfigure: [{ config: { max_connections: 800 } }, { config: { max_connections: 900 } }],
  promote: [{ mode: "planned" }, { mode: "forced" }],
  rotate: [{ what: "passwords" }, { what: "ca" }],
  fence: [{ instances: ["shop-1"] }, { instances: ["shop-2"] }],
  unfence: [{ instances: ["shop-1"] }, { instances: ["shop-2"] }],
  verify: [{ databases: ["shop"] }, { databases: ["web"] }],
};

const fixed = (kind: string, rest: object, fields: Fields): Case[] =>
  Object.entries(fields).map(([field, [before, after]]) => ({
    there: [of(kind, { ...rest, [field]: before })],
    patch: { spec: { [field]: after } },
    says: `spec.${field}: cannot be changed after creation. Create a new ${kind}.`,
  }));

const fixedStorage = (fields: Fields): Case[] =>
  Object.entries(fields).map(([field, [before, after]]) => ({
    there: [cluster({ storage: { [field]: before } })],
    patch: { spec: { storage: { [field]: after } } },
    says: `spec.storage.${field}: cannot be changed after creation. Create a ${field === "dataSource" ? "new cluster" : "replica cluster (replicaOf) and promote it"}.`,
  }));

export const FIXED: readonly Case[] = [
  ...FIELDS.flatMap((row) => fixed(...row)),
  ...Object.entries(BLOCKS).flatMap(([type, block]) => fixed("MySQLOperation", { type }, { [type]: block })),
  ...fixedStorage({
    emptyDir: [{ sizeLimit: "1Gi" }, { sizeLimit: "2Gi" }],
    dataSource: [{ name: "monday" }, { name: "tuesday" }],
    accessModes: [["ReadWriteOnce"], ["ReadWriteOncePod"]],
  }),
  {
    there: [cluster({ serverIdBase: 100 })],
    patch: { spec: { serverIdBase: 200 } },
    says: "spec.serverIdBase: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it.",
  },
  {
    there: [cluster({ encryption: { keyring: { secretName: "key" } } })],
    patch: { spec: { encryption: { keyring: { secretName: "other" } } } },
    says: "spec.encryption: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it.",
  },
];

/** Covers a block with the wrong type, and a type without its required block. */
export const MISPLACED: readonly Case[] = [
  ...Object.entries(BLOCKS).map(([block, [details]]) => ({
    create: of("MySQLOperation", { type: "stop", [block]: details }),
    says: `spec.${block}: is valid only with type ${block}; got stop. Remove it.`,
  })),
  ...["failover", "rebuild", "upgrade", "reconfigure", "rotate", "fence", "unfence"].map((type) => ({
    create: of("MySQLOperation", { type }),
    says: `spec.${type}: is required for type ${type}. Add the ${type} block.`,
  })),
];
