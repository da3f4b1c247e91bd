/** Dumps databases as SQL from which another server recreates them bit for bit. */
import type { TableName } from "../../api/mysql/tableName";
import type { JobMysqld } from "../job/mysqld";
import { spawnMysqlClient, type MysqlClientConfig } from "./client";
import { fillDumpSkeleton } from "../../lib/sqlDump/skeleton";
import type { SeparateRows } from "./parallelDump";
import { dumpTableRows, ROW_CLIENT_FLAGS, ROW_SESSION_SQL, type RowClient } from "../../lib/sqlDump/rows";
import { UTC } from "../../lib/sqlDump/rowSettings";
import { adaptToPrimaryZone, readTableDefinition, type DumpedTable } from "../../lib/sqlDump/table";

/**
 * `rows`: everything in the databases.
 * `structure`: tables, views and routines, without rows, triggers or events.
 */
export type DumpScope = "rows" | "structure";

const FLAGS_BY_SCOPE: Readonly<Record<DumpScope, readonly string[]>> = {
  rows: ["--routines", "--events", "--triggers", "--where=FALSE"],
  structure: ["--routines", "--no-data", "--skip-triggers"],
};
const OPTIONS = ["--single-transaction", "--set-gtid-purged=OFF", "--no-tablespaces", "--skip-dump-date"];

/** The Job's own server, which nobody else modifies. */
export interface DumpSourceServer {
  readonly server: JobMysqld;
  readonly signal: AbortSignal;
  readonly clients?: MysqlClientConfig["clients"];
  /** The default time zone of the primary that loads the dump, if one does. */
  readonly primaryZone?: string;
  /** Receives the dump without its rows. */
  readonly onSchema?: (bytes: Buffer) => void;
}

/**
 * Streams the dump, so memory use does not depend on the size of the databases. Definers are preserved.
 * @param separate may return a value that takes the place of a table's rows in the stream
 * @throws Error with MySQL's message
 */
export async function* streamDatabaseDump<Separate = never>(
  { server, signal, clients, primaryZone = UTC, onSchema }: DumpSourceServer,
  databases: readonly string[],
  scope: DumpScope = "rows",
  separate?: (table: TableName & DumpedTable, readRows: SeparateRows) => Separate | undefined,
): AsyncGenerator<Buffer | Separate> {
  const clientConfig: MysqlClientConfig = { socket: server.socket, ...server.account, signal, clients };
  const client = spawnMysqlClient(clientConfig, "mysqldump", [
    ...[...OPTIONS, ...FLAGS_BY_SCOPE[scope]],
    ...["--databases", "--", ...databases],
  ]);
  client.stdin.end();
  let rows: ReturnType<typeof startRowClient> | undefined;
  try {
    yield* fillDumpSkeleton<Buffer | Separate>(client.stdout as AsyncIterable<Buffer>, {
      onSchema,
      table: async (db, name) =>
        adaptToPrimaryZone(
          await server.inOneSession((query) => readTableDefinition(query, db, name)),
          primaryZone,
        ),
      rows(db, name, table) {
        const replacement = separate?.({ ...table, database: db, name }, async function* () {
          const own = startRowClient(clientConfig);
          try {
            yield* dumpTableRows(own, db, name, table);
          } finally {
            own.close();
          }
        });
        if (replacement !== undefined) return [replacement];
        rows ??= startRowClient(clientConfig);
        return dumpTableRows(rows, db, name, table);
      },
    });
    const { exitCode, stderr } = await client.exited;
    if (exitCode !== 0)
      throw new Error(formatDumpError(databases, stderr || `mysqldump exited with code ${exitCode}`));
  } finally {
    client.kill();
    rows?.close();
  }
}

/** One client dumps any number of tables, one at a time. */
function startRowClient(server: MysqlClientConfig): RowClient & { close(): void } {
  const client = spawnMysqlClient(server, "mysql", ROW_CLIENT_FLAGS);
  const chunks = (client.stdout as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  client.stdin.write(ROW_SESSION_SQL);
  return {
    send: (sql) => void client.stdin.write(sql),
    async read() {
      const { value, done } = await chunks.next();
      if (done !== true) return value;
      const { exitCode, stderr } = await client.exited;
      throw new Error(stderr || `the mysql client exited with code ${exitCode}`);
    },
    close: () => client.kill(),
  };
}

/** ER_VIEW_INVALID. */
const BROKEN_VIEW = "(1356)";

function formatDumpError(databases: readonly string[], message: string): string {
  const remedy = message.includes(BROKEN_VIEW) ? ". Drop or fix that view" : "";
  return `failed to dump ${databases.join(", ")}: ${message}${remedy}`;
}
