/** Copies the staged databases from the scratch server to the primary, and compares the two. */
import { buildStagingDatabaseName } from "../../api/wire/stagingDatabases";
import { readServerRowSettings } from "../../lib/sqlDump/rowSettings";
import { findChecksumDifferences, readSourceChecksums } from "../dump/checksums";
import { describeDifferences } from "../dump/differences";
import { loadSqlStream } from "../dump/load";
import { loadTables } from "../dump/loadTables";
import { streamDatabaseDump } from "../dump/read";
import type { DataFinding } from "../job/differences";
import type { JobMysqld } from "../job/mysqld";
import type { JobProgressTracker } from "../job/progress";
import { throttleStream, type ByteRateLimiter } from "../job/rateLimiter";
import { copyRowsToPrimary, fitsRowsInMemory, type CopiedTable } from "./copyRows";
import { connectWithRetries, withPrimarySession, type PrimaryLogin } from "./primary";

interface StagedCopy {
  readonly id: string;
  /** The names that the databases will have after the swap. */
  readonly names: readonly string[];
  readonly throttle: ByteRateLimiter;
  readonly progress: JobProgressTracker;
}

/** Uses one session at a time on the primary, which is serving clients. */
export async function copyStagedDatabases(
  server: JobMysqld,
  address: PrimaryLogin,
  { id, names, throttle, progress }: StagedCopy,
): Promise<DataFinding[]> {
  const { signal, clients } = address;
  const liveNames = new Map(names.map((name) => [buildStagingDatabaseName(id, "restored", name), name]));
  const staged = [...liveNames.keys()];
  const [serverSettings, [limit]] = await withPrimarySession(address, (query) =>
    Promise.all([readServerRowSettings(query), query("SELECT @@max_allowed_packet bytes")]),
  );
  const source = { server, signal, clients, primaryZone: serverSettings.timeZone };
  const ended = new AbortController();
  const expected = readSourceChecksums(server, staged, {
    count: 1,
    signal: AbortSignal.any([signal, ended.signal]),
  });
  expected.catch(() => undefined); // It is awaited after the load.
  // Staged tables have no triggers, so their rows can follow the dump. Only very long rows are streamed in it.
  const deferred: CopiedTable[] = [];
  const deferRows = (table: CopiedTable): Buffer | undefined => {
    if (!fitsRowsInMemory(table, Number(limit?.["bytes"]))) return undefined;
    deferred.push(table);
    return Buffer.alloc(0);
  };
  try {
    const loaded = await loadTables({
      read: () => throttleStream(streamDatabaseDump(source, staged, "rows", deferRows), throttle, progress),
      async load(statements) {
        deferred.length = 0;
        await loadSqlStream(address, statements);
        await copyRowsToPrimary(server, address, { tables: deferred, throttle, progress });
      },
      serverSettings,
    });
    const connect = () => connectWithRetries(address);
    const compared = await findChecksumDifferences(await expected, { connect, count: 1, signal, progress });
    return describeDifferences(
      [...loaded, ...compared].map(({ table: { database, name }, ...difference }) => ({
        ...difference,
        table: { database: liveNames.get(database) ?? database, name },
      })),
    );
  } finally {
    ended.abort();
  }
}
