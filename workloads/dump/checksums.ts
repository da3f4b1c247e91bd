/**
 * Computes the migration's checksums for tables that nobody modifies. Dumps store the results, so neither the
 * selected expressions nor the hash may change.
 */
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { quoteIdentifier, quoteQualifiedName, quoteString, quoteStringList } from "../../api/mysql/quote";
import type { TableName } from "../../api/mysql/tableName";
import type { DumpedTableChecksum } from "../../api/wire/backups";
import { getConnectionSocket, visitRows } from "../../lib/mysqlProtocol/mysql2Client";
import { readTableColumns, type TableColumn } from "../../lib/sqlDump/table";
import { isPermanentStatementError } from "../job/sqlErrors";
import type { JobMysqld } from "../job/mysqld";
import type { JobProgressTracker } from "../job/progress";
import { TableChecksum } from "./tableChecksum";
import { buildRowCopySessionSql, selectField } from "./rowFields";
import { compareChecksums, type TableDifference } from "./differences";
import { SessionPool } from "./sessionPool";

export interface ChecksumSessions {
  connect(): Promise<Connection>;
  readonly count: number;
  readonly signal: AbortSignal;
  readonly progress?: JobProgressTracker;
}

export const connectToJobMysqld = ({ socket, account }: JobMysqld): Promise<Connection> =>
  createConnection({ socketPath: socket, ...account });

const SESSION = `${buildRowCopySessionSql({ isMariadb: false })}, collation_connection=utf8mb4_bin, autocommit=1, sql_big_selects=1`;
/** The server hashes a longer value itself, so that a row need not fit into the Job's memory. */
const MAX_VALUE_BYTES = 2 ** 20;
const BYTES_PER_REPORT = 2 ** 20;

export async function readSourceChecksums(
  server: JobMysqld,
  databases: readonly string[],
  sessions: Pick<ChecksumSessions, "count" | "signal">,
): Promise<DumpedTableChecksum[]> {
  if (databases.length === 0) return [];
  const rows = await server.inOneSession(async (query) => {
    await query("SET sql_mode=''");
    return query(
      `SELECT table_schema db, table_name name FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema IN (${quoteStringList(databases)}) ORDER BY 1, 2`,
    );
  });
  const tables = rows.map(({ db, name }) => ({ database: String(db), name: String(name) }));
  return mapTables(tables, { ...sessions, connect: () => connectToJobMysqld(server) }, readChecksum);
}

/** Reads the restored tables back. */
export async function findChecksumDifferences(
  expected: readonly DumpedTableChecksum[],
  sessions: ChecksumSessions,
): Promise<TableDifference[]> {
  sessions.progress?.startPhase("checking");
  const differences = await mapTables(expected, sessions, async (connection, table) =>
    compareChecksums(table, await readChecksum(connection, table, sessions.progress)),
  );
  return differences.flat();
}

async function mapTables<Table, Result>(
  tables: readonly Table[],
  sessions: ChecksumSessions,
  work: (connection: Connection, table: Table) => Promise<Result>,
): Promise<Result[]> {
  const { count, signal, progress } = sessions;
  const connections: Connection[] = [];
  const disconnect = (): void => connections.forEach((one) => void getConnectionSocket(one).destroy());
  signal.addEventListener("abort", disconnect);
  try {
    while (connections.length < Math.min(count, tables.length)) {
      const connection = await sessions.connect();
      connection.on("error", () => undefined); // The next query receives the same error.
      connections.push(connection);
      await connection.query(SESSION);
    }
    signal.throwIfAborted();
    const pool = new SessionPool(connections);
    const results: Result[] = [];
    for (const [at, table] of tables.entries()) {
      await pool.start(async (connection) => void (results[at] = await work(connection, table)));
      progress?.describeStep?.(`the rows of table ${at + 1} of ${tables.length}`);
    }
    await pool.drain();
    return results;
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    signal.removeEventListener("abort", disconnect);
    disconnect();
  }
}

function selectValue(column: TableColumn): string {
  const value = quoteIdentifier(column.name);
  // A binary value in a document has the same text as a string, but JSON_SEARCH finds only the string.
  if (column.type === "json")
    return `CONCAT(CRC32(${value}),':',IFNULL(JSON_LENGTH(JSON_SEARCH(${value},'all','base64:type%')),0))`;
  if (/^(medium|long)(blob|text)$/.test(column.type))
    return `IF(LENGTH(${value})>${MAX_VALUE_BYTES},UNHEX(SHA2(${value},256)),CAST(${value} AS BINARY))`;
  return selectField(column, false).expression;
}

/** If the source had fewer `columns`, the primary key that MySQL has put before them is left out. */
async function readChecksum(
  connection: Connection,
  { database, name, columns: sourceColumns = Infinity }: TableName & { readonly columns?: number },
  progress?: JobProgressTracker,
): Promise<DumpedTableChecksum> {
  const query = async (sql: string) => (await connection.query<RowDataPacket[]>(sql))[0];
  const all = await readTableColumns(query, database, name);
  const select = (kind: TableColumn["kind"]) => all.slice(-sourceColumns).filter((one) => one.kind === kind);
  const scan = async (ordinary: readonly TableColumn[], stored: readonly TableColumn[], hint: string) => {
    const checksum = new TableChecksum(0, {
      firstField: ordinary.length,
      names: stored.map((one) => one.name),
    });
    const fields = [...ordinary, ...stored].map(selectValue).join(",") || "''";
    let bytes = 0;
    await visitRows(
      connection,
      `SELECT ${fields} FROM ${quoteQualifiedName(database, name)} ${hint}`,
      (row) => {
        checksum.add(row);
        bytes += row.end - row.offset;
        if (bytes < BYTES_PER_REPORT) return;
        progress?.addBytes(bytes);
        bytes = 0;
      },
    );
    return checksum;
  };
  const table = { database, name, columns: all.length };
  try {
    const checksum = await scan(select("ordinary"), select("stored"), "USE INDEX ()");
    const generated = Object.entries(checksum.generatedDigests);
    // Only an index stores the values of a virtual column.
    for (const column of select("virtual")) {
      const [index] = await query(buildCoveringIndexQuery(table, column.name));
      const hint = index && `FORCE INDEX (${quoteIdentifier(String(index["name"]))})`;
      if (hint) generated.push([column.name, (await scan([column], [], hint)).digest]);
    }
    return {
      ...table,
      rows: checksum.digest,
      ...(generated.length > 0 && { generated: Object.fromEntries(generated) }),
    };
  } catch (error) {
    // The check must not keep the user from the data.
    if (isPermanentStatementError(error)) return table;
    throw error;
  }
}

const buildCoveringIndexQuery = ({ database, name }: TableName, column: string): string =>
  `SELECT index_name name FROM information_schema.statistics WHERE table_schema = ${quoteString(database)} AND table_name = ${quoteString(name)}
     AND column_name = ${quoteString(column)} AND sub_part IS NULL AND is_visible = 'YES' ORDER BY 1 LIMIT 1`;
