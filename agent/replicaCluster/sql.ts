/** SQL statements for replication between clusters. */
import { isIP } from "node:net";
import { quoteQualifiedName, quoteString } from "../../api/mysql/quote";
import { WRITER_CHANGE, type SourceClusterIntent } from "../../api/wire/site";
import type { MysqlCredentials } from "../mysqld/options";
import { toSourceDelaySeconds } from "../mysqld/sql";
import type { WriterHistoryRow } from "./writer";

/**
 * The table is created with its first row, so that freshly initialised data is identical on all members
 * (api/mysql/initialData.ts).
 */
export const CREATE_SITE_TABLE_SQL =
  "CREATE TABLE IF NOT EXISTS porpoise.site (epoch BIGINT UNSIGNED NOT NULL, writer CHAR(36) NOT NULL, former CHAR(36) NOT NULL, how VARCHAR(16) NOT NULL, gtids LONGTEXT NOT NULL, note TEXT CHARACTER SET utf8mb4 NOT NULL, at TIMESTAMP(3) NOT NULL, PRIMARY KEY (epoch, writer, former, how)) ENGINE=InnoDB CHARACTER SET ascii";

/** Returns one row if the table exists. */
export const SITE_TABLE_EXISTS_SQL =
  "SELECT table_name name FROM information_schema.tables WHERE table_schema = 'porpoise' AND table_name = 'site'";

export function buildInsertSiteRowSql({
  epoch,
  writer,
  former,
  how,
  gtids = "",
  note = "",
}: WriterHistoryRow): string {
  const texts = [writer, former, how ?? WRITER_CHANGE.switchover, gtids, note].map(quoteString).join(", ");
  return `INSERT INTO porpoise.site (epoch, writer, former, how, gtids, note, at) VALUES (${epoch}, ${texts}, NOW(3))`;
}

export const SELECT_GTID_SETS_SQL = "SELECT @@global.gtid_executed executed, @@global.gtid_purged purged";

/** mysqld skips any GTID that it has already executed. */
export const buildEmptyTransactionsSql = (gtids: readonly string[]): string[] => [
  ...gtids.flatMap((gtid) => [`SET SESSION gtid_next=${quoteString(gtid)}`, "BEGIN", "COMMIT"]),
  "SET SESSION gtid_next='AUTOMATIC'",
];

/**
 * The source may change these passwords from now on. Clearing the digests makes this cluster reapply its own
 * Secrets once it is promoted.
 */
export const INVALIDATE_PASSWORD_DIGESTS_SQL =
  "UPDATE porpoise.account SET digest = '' WHERE name REGEXP '^(before )?(app|root|remote):'";

export const SELECT_APPLIER_WORKERS_SQL = "SELECT @@global.replica_parallel_workers workers";

/**
 * Every statement that could make mysqld writable runs in this session, which is killed before mysqld is made
 * read-only (I5).
 */
export const SITE_SESSION_NAME = "site";

/** Only the leader has this channel. The other members replicate from it through the default channel. */
export const SITE_CHANNEL_NAME = "site";
const ON_CHANNEL = `FOR CHANNEL '${SITE_CHANNEL_NAME}'`;

/** Returns the source's commit time of the last received transaction, or 0 if there is none. */
export const SELECT_LAST_RECEIVED_COMMIT_TIME_SQL = `SELECT UNIX_TIMESTAMP(last_queued_transaction_immediate_commit_timestamp) seconds FROM performance_schema.replication_connection_status WHERE channel_name = '${SITE_CHANNEL_NAME}'`;

/** The earliest transaction that failed. Error 3030 only follows another failure, and 3898 is a warning. */
export const buildWorkerErrorQuery = (
  channel: string,
): string => `SELECT w.last_error_number errno, w.last_error_message message, e.error_name symbol
  FROM performance_schema.replication_applier_status_by_worker w
  LEFT JOIN performance_schema.events_errors_summary_global_by_error e ON e.error_number = w.last_error_number
  WHERE w.channel_name = ${quoteString(channel)} AND w.last_error_number <> 0
  ORDER BY w.last_error_number IN (3030, 3898), SUBSTRING_INDEX(w.applying_transaction, ':', -1) + 0 LIMIT 1`;

export const READ_WORKER_ERROR = buildWorkerErrorQuery(SITE_CHANNEL_NAME);

/** Deleting the relay log loses nothing, because the link resends what was not applied. */
export const REMOVE_SITE_CHANNEL_SQL = [
  `STOP REPLICA ${ON_CHANNEL}`,
  `RESET REPLICA ALL ${ON_CHANNEL}`,
] as const;

/**
 * Each commit waits for acknowledgements, and so do those behind it. Throughput was up to 50% higher with 16
 * workers than with 4 (measured on 9.7.4).
 */
const MIN_APPLIER_WORKERS = 16;

/**
 * Filters out an external server's accounts and its provider's tables; their GTIDs are still replicated.
 * mysqld forgets the filter when it restarts, so it is set before each start of the channel.
 */
function buildFilterSql({ databases = [], excludedTables = [] }: ExternalSourceFilter): string {
  const only = databases.map((name) => quoteString(`${name.replace(/[_%\\]/g, "\\$&")}.%`)).join(", ");
  const excluded = excludedTables.map((entry) => quoteQualifiedName(...entry.split(/\.(.*)/s, 2))).join(", ");
  return `CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE=(${excluded}), REPLICATE_WILD_IGNORE_TABLE=('mysql.%', 'sys.%', 'porpoise%.%'), REPLICATE_WILD_DO_TABLE=(${only}) ${ON_CHANNEL}`;
}

type ExternalSourceFilter = Pick<SourceClusterIntent, "databases" | "excludedTables">;

export type ReplicationLinkEndpoint = Required<Pick<SourceClusterIntent, "host" | "port" | "delayMs">>;

/**
 * `tlsDirectory` is the directory with the members' certificate and CA, which the link shares. `workers` is
 * the normal replica_parallel_workers value. `externalFilter` is set if the source is an external server.
 */
export function buildStartSiteChannelSql(
  { host, port, delayMs }: ReplicationLinkEndpoint,
  { username, password }: MysqlCredentials,
  {
    tlsDirectory,
    workers,
    externalFilter,
  }: {
    readonly tlsDirectory: string;
    readonly workers: number;
    readonly externalFilter?: ExternalSourceFilter | undefined;
  },
): string[] {
  const source = [
    `SOURCE_HOST=${quoteString(host)}, SOURCE_PORT=${port}, SOURCE_AUTO_POSITION=1, SOURCE_DELAY=${toSourceDelaySeconds(delayMs)}`,
    "SOURCE_CONNECT_RETRY=1, SOURCE_RETRY_COUNT=4294967295, SOURCE_HEARTBEAT_PERIOD=1",
    `SOURCE_SSL=1, SOURCE_SSL_CA='${tlsDirectory}/ca.crt', SOURCE_SSL_CERT='${tlsDirectory}/tls.crt', SOURCE_SSL_KEY='${tlsDirectory}/tls.key', SOURCE_SSL_VERIFY_SERVER_CERT=${Number(isIP(host) === 0)}`,
  ];
  const login = `USER=${quoteString(username)} PASSWORD=${quoteString(password)}`;
  return [
    `CHANGE REPLICATION SOURCE TO ${source.join(", ")} ${ON_CHANNEL}`,
    ...(externalFilter ? [buildFilterSql(externalFilter)] : []),
    ...withWorkers(`START REPLICA ${login} ${ON_CHANNEL}`, workers),
  ];
}

/** Use this only while the receiver is running. Otherwise mysqld would delete the relay log. */
export const buildSetSiteDelaySql = (delayMs: number, workers: number): string[] => [
  `STOP REPLICA SQL_THREAD ${ON_CHANNEL}`,
  `CHANGE REPLICATION SOURCE TO SOURCE_DELAY=${toSourceDelaySeconds(delayMs)} ${ON_CHANNEL}`,
  ...buildStartSiteApplierSql(workers),
];

export const buildStartSiteApplierSql = (workers: number): string[] =>
  withWorkers(`START REPLICA SQL_THREAD ${ON_CHANNEL}`, workers);

/** An applier reads replica_parallel_workers only when it starts. */
const withWorkers = (start: string, workers: number): string[] => [
  `SET GLOBAL replica_parallel_workers=${Math.max(workers, MIN_APPLIER_WORKERS)}`,
  start,
  `SET GLOBAL replica_parallel_workers=${workers}`,
];
