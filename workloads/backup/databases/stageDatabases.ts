/**
 * Restores selected databases into a running cluster, from a backup or a later point in time. The entire
 * backup is restored on a scratch volume, and the selected databases are then loaded under staging names.
 * Clients see no change until the databases are swapped (swap.ts).
 */
import type { DatabaseRestoreConfig, RestoreJobConfig } from "../../../api/wire/backups";
import { buildStagingDatabaseName } from "../../../api/wire/stagingDatabases";
import type { BackupJobDependencies } from "../physical/backup";
import { NON_DURABLE_MYSQLD_OPTIONS, buildJobMysqldConfig, type JobMysqld } from "../physical/mysqld";
import { startDumpSourceServer } from "../dump/sourceServer";
import { createByteRateLimiter } from "../physical/rateLimiter";
import { restorePhysicalBackup, type PhysicalRestoreResult } from "../physical/restore";
import { resolveRestoreDestination } from "../physical/target";
import {
  selectDatabases,
  DATABASE_SIZES_QUERY,
  filterUserDatabases,
  type DatabaseSize,
} from "../dump/databases";
import { loadSqlStream } from "../dump/load";
import { streamDatabaseDump } from "../dump/read";
import { findLogicalBackup, restoreLogicalBackup } from "../dump/restore";
import {
  assertNoExternalForeignKeys,
  assertNoSystemUserDefiners,
  assertSpaceForDatabases,
  assertDatabasesWritable,
} from "./checks";
import { dropSetAsideDatabases } from "./swap";
import {
  isFailoverError,
  withPrimarySession,
  readPrimaryLogin,
  type PrimaryLogin,
  type SqlQueryFunction,
} from "./primary";
import { createDatabaseRestoreRecord, readDatabaseRestoreRecord } from "./record";
import { renameDatabasesForStaging } from "./renameForStaging";

/** A failover interrupts a load, which then starts again. */
const MAX_LOAD_ATTEMPTS = 5;

type RestoredSource = Pick<PhysicalRestoreResult, "path" | "gtids" | "restoredTo"> &
  Pick<PhysicalRestoreResult, "manifest">;

/** Loads the databases unless an earlier attempt has done so. A failure leaves no staged databases behind. */
export async function stageRestoredDatabases(
  config: DatabaseRestoreConfig,
  dependencies: BackupJobDependencies,
): Promise<RestoredSource> {
  const { id, databases } = config;
  const address = await readPrimaryLogin(config.login, {
    signal: dependencies.signal,
    clients: config.clients,
  });
  const loaded = await withPrimarySession(address, async (query) => {
    await assertDatabasesWritable(query, databases);
    await assertNoExternalForeignKeys(query, databases);
    await assertNoSystemUserDefiners(query, databases);
    const found = await readDatabaseRestoreRecord(query, id);
    // A killed Job may have loaded tables of an older backup or position, which this load would not replace.
    if (!found) await dropSetAsideDatabases(query, id);
    return found?.record;
  });
  const restored = await restoreEntireBackup(config, dependencies);
  // The newest backup or position may have moved on since an earlier Job loaded the databases.
  if (loaded) return { ...(loaded.origin ?? restored), manifest: restored.manifest };
  const program = buildJobMysqldConfig(config, dependencies.signal);
  const options = { ...restored.manifest.options, ...NON_DURABLE_MYSQLD_OPTIONS, max_allowed_packet: "1G" };
  const { server } = await startDumpSourceServer(program, resolveRestoreDestination(config).datadir, options);
  try {
    await loadStagedDatabases(server, address, { config, around: dependencies, brought: restored });
  } finally {
    await server.kill();
  }
  return restored;
}

/** A logical backup is also restored in full, because its views may depend on other databases. */
export async function restoreEntireBackup(
  config: RestoreJobConfig,
  dependencies: BackupJobDependencies,
): Promise<RestoredSource> {
  const found = await findLogicalBackup(config, dependencies);
  if (!found) return restorePhysicalBackup(config, dependencies);
  const { gtids } = await restoreLogicalBackup(found, config, dependencies);
  return { path: found.path, gtids, manifest: { ...found.manifest, format: 1 } };
}

interface LoadContext {
  readonly config: DatabaseRestoreConfig;
  readonly around: BackupJobDependencies;
  readonly brought: RestoredSource;
}

async function loadStagedDatabases(
  server: JobMysqld,
  address: PrimaryLogin,
  { config, around: dependencies, brought: restored }: LoadContext,
): Promise<void> {
  const { id, room, bytesPerSecond, clients } = config;
  const { progress, signal } = dependencies;
  const chosen = await resolveDatabases(server, config.databases);
  const names = chosen.map(({ name }) => name);
  const bytes = chosen.reduce((sum, one) => sum + one.bytes, 0);
  assertSpaceForDatabases(bytes, room);
  const objects = await server.inOneSession((query) => renameDatabasesForStaging(query, id, names));
  const { path, gtids, restoredTo } = restored;
  const record = { ...objects, origin: { path, gtids, restoredTo } };
  const stagedNames = names.map((name) => buildStagingDatabaseName(id, "restored", name));
  const pace = createByteRateLimiter(bytesPerSecond, signal);
  const statements = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of streamDatabaseDump({ server, signal, clients }, stagedNames)) {
      await pace(chunk.length);
      progress.add(chunk.length);
      yield chunk;
    }
  };
  const isRecorded = async (query: SqlQueryFunction): Promise<boolean> =>
    (await readDatabaseRestoreRecord(query, id)) !== undefined;
  for (let tries = 1; ; tries += 1) {
    progress.phase("loading", bytes);
    try {
      // This waits for a primary, so that a failover does not use up all attempts immediately. The record
      // shows that the load is complete, so nothing may be loaded again or dropped once it exists.
      if (await withPrimarySession(address, isRecorded)) return;
      await loadSqlStream(address, statements());
      return await withPrimarySession(address, (query) => createDatabaseRestoreRecord(query, id, record));
    } catch (error) {
      if (!signal.aborted && tries < MAX_LOAD_ATTEMPTS && isFailoverError(error)) continue;
      await withPrimarySession(
        { ...address, signal: AbortSignal.timeout(CLEANUP_TIMEOUT_MS) },
        async (query) => {
          if (!(await isRecorded(query))) await dropSetAsideDatabases(query, id);
        },
      ).catch(() => undefined);
      signal.throwIfAborted();
      throw error;
    }
  }
}

/** Limits the removal of a failed load, because the pod may be terminating. */
const CLEANUP_TIMEOUT_MS = 8_000;

async function resolveDatabases(
  server: Pick<JobMysqld, "query">,
  wanted: readonly string[],
): Promise<readonly DatabaseSize[]> {
  const [row] = await server.query("SELECT @@lower_case_table_names <> 0 ignored");
  const all = filterUserDatabases(await server.query(DATABASE_SIZES_QUERY));
  return selectDatabases(all, wanted, { ignoresCase: Number(row?.["ignored"]) === 1 });
}
