/** Statements about the other site, as text. Pure. */
import { isIP } from "node:net";
import { escape } from "mysql2";
import type { FollowedSite } from "../../api/wire/site";
import type { Account } from "../mysqld/options";
import { delaySeconds } from "../mysqld/sql";
import type { Row } from "../mysqld/session";
import type { SiteRow } from "./writer";

/** Made with the first row: what new data begin with stays equal on all members (api/mysql/ownData.ts). */
export const SITE_TABLE =
  "CREATE TABLE IF NOT EXISTS porpoise.site (epoch BIGINT UNSIGNED NOT NULL, writer CHAR(36) NOT NULL, former CHAR(36) NOT NULL, how VARCHAR(16) NOT NULL, gtids LONGTEXT NOT NULL, note TEXT CHARACTER SET utf8mb4 NOT NULL, at TIMESTAMP(3) NOT NULL, PRIMARY KEY (epoch, writer, former, how)) ENGINE=InnoDB CHARACTER SET ascii";

/** One row where it exists. */
export const IS_SITE =
  "SELECT table_name name FROM information_schema.tables WHERE table_schema = 'porpoise' AND table_name = 'site'";

export const SITE_ROWS =
  "SELECT epoch epoch, writer writer, former former, how how, gtids gtids, note note FROM porpoise.site";

export const siteRow = ({ epoch, writer, former, how, gtids, note }: Row): SiteRow => ({
  epoch: Number(epoch),
  writer: String(writer),
  former: String(former),
  ...((how === "taken" || how === "undone") && { how, gtids: String(gtids), note: String(note) }),
  ...(how === "given" && gtids !== "" && { gtids: String(gtids) }),
});

export function noteWriter({ epoch, writer, former, how, gtids = "", note = "" }: SiteRow): string {
  const texts = [writer, former, how ?? "given", gtids, note].map((text) => escape(text)).join(", ");
  return `INSERT INTO porpoise.site (epoch, writer, former, how, gtids, note, at) VALUES (${epoch}, ${texts}, NOW(3))`;
}

export const READ_GTIDS = "SELECT @@global.gtid_executed executed, @@global.gtid_purged purged";

/** mysqld passes over one that it has. */
export const emptyTransactions = (gtids: readonly string[]): string[] => [
  ...gtids.flatMap((gtid) => [`SET SESSION gtid_next=${escape(gtid)}`, "BEGIN", "COMMIT"]),
  "SET SESSION gtid_next='AUTOMATIC'",
];

/** The other site may change them from now on: who takes the writes back makes those of its Secrets again. */
export const DOUBT_PASSWORDS =
  "UPDATE porpoise.account SET digest = '' WHERE name REGEXP '^(before )?(app|root|remote):'";

export const READ_WORKERS = "SELECT @@global.replica_parallel_workers workers";

/** All that could open mysqld runs in this one, which whoever closes it ends first (I5). */
export const SITE_SESSION = "site";

/** Of the leader alone: its members follow it by the default channel. */
export const SITE_CHANNEL = "site";
const ON_CHANNEL = `FOR CHANNEL '${SITE_CHANNEL}'`;

/** When the other site committed the last that has come; 0 = nothing has. */
export const READ_CAME_AT = `SELECT UNIX_TIMESTAMP(last_queued_transaction_immediate_commit_timestamp) seconds FROM performance_schema.replication_connection_status WHERE channel_name = '${SITE_CHANNEL}'`;

/** The first worker that failed: later ones only give up to preserve the commit order. */
export const READ_WORKER_ERROR = `SELECT w.last_error_number errno, w.last_error_message message, e.error_name symbol
  FROM performance_schema.replication_applier_status_by_worker w
  LEFT JOIN performance_schema.events_errors_summary_global_by_error e ON e.error_number = w.last_error_number
  WHERE w.channel_name = '${SITE_CHANNEL}' AND w.last_error_number <> 0 ORDER BY w.last_error_timestamp LIMIT 1`;

/** Nothing is lost with its relay log: the link sends again what was not executed. */
export const LEAVE_SITE = [`STOP REPLICA ${ON_CHANNEL}`, `RESET REPLICA ALL ${ON_CHANNEL}`] as const;

/**
 * Each commit waits for acknowledgements, and so do those behind it: with 16 workers instead of 4 up to half
 * as many again are applied in the same time (measured, 9.7.4).
 */
const WORKERS = 16;

/**
 * Keeps out the accounts of a server outside, and the tables of its provider; their GTIDs come all the same.
 * A restart of mysqld forgets it, so it is set before each start of the channel.
 */
function filterOf({ databases = [] }: OutsideFilter): string {
  const only = databases.map((name) => escape(`${name.replace(/[_%\\]/g, "\\$&")}.%`)).join(", ");
  return `CHANGE REPLICATION FILTER REPLICATE_WILD_IGNORE_TABLE=('mysql.%', 'sys.%', 'porpoise%.%'), REPLICATE_WILD_DO_TABLE=(${only}) ${ON_CHANNEL}`;
}

type OutsideFilter = Pick<FollowedSite, "databases">;

export type Link = Required<Pick<FollowedSite, "host" | "port" | "delayMs">>;

/**
 * `tls`: the folder with the certificate and the authority of this cluster's members; the link has both.
 * `workers`: those of an ordinary replica. `outside`: Porpoise does not run the source.
 */
export function followSite(
  { host, port, delayMs }: Link,
  { username, password }: Account,
  {
    tls,
    workers,
    outside,
  }: { readonly tls: string; readonly workers: number; readonly outside?: OutsideFilter | undefined },
): string[] {
  const source = [
    `SOURCE_HOST=${escape(host)}, SOURCE_PORT=${port}, SOURCE_AUTO_POSITION=1, SOURCE_DELAY=${delaySeconds(delayMs)}`,
    "SOURCE_CONNECT_RETRY=1, SOURCE_RETRY_COUNT=4294967295, SOURCE_HEARTBEAT_PERIOD=1",
    `SOURCE_SSL=1, SOURCE_SSL_CA='${tls}/ca.crt', SOURCE_SSL_CERT='${tls}/tls.crt', SOURCE_SSL_KEY='${tls}/tls.key', SOURCE_SSL_VERIFY_SERVER_CERT=${Number(isIP(host) === 0)}`,
  ];
  const login = `USER=${escape(username)} PASSWORD=${escape(password)}`;
  return [
    `CHANGE REPLICATION SOURCE TO ${source.join(", ")} ${ON_CHANNEL}`,
    ...(outside ? [filterOf(outside)] : []),
    ...withWorkers(`START REPLICA ${login} ${ON_CHANNEL}`, workers),
  ];
}

/** Only while the receiver runs: else what has come would be thrown away. */
export const delaySite = (delayMs: number, workers: number): string[] => [
  `STOP REPLICA SQL_THREAD ${ON_CHANNEL}`,
  `CHANGE REPLICATION SOURCE TO SOURCE_DELAY=${delaySeconds(delayMs)} ${ON_CHANNEL}`,
  ...withWorkers(`START REPLICA SQL_THREAD ${ON_CHANNEL}`, workers),
];

/** An applier takes the number of the moment of its start. */
const withWorkers = (start: string, workers: number): string[] => [
  `SET GLOBAL replica_parallel_workers=${Math.max(workers, WORKERS)}`,
  start,
  `SET GLOBAL replica_parallel_workers=${workers}`,
];
