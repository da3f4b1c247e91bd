/**
 * Bootstraps a cluster with a consistent copy of an external server's databases and, if it will replicate,
 * the matching GTIDs. Each table is read back and compared. A failed copy leaves nothing behind and starts
 * again.
 */
import { escape } from "mysql2";
import { createConnection } from "mysql2/promise";
import { getErrorMessage } from "../../lib/errorMessage";
import { formatGtidSet } from "../../api/mysql/gtid";
import type { MigrationJobConfig } from "../../api/wire/externalServer";
import { formatMigrationReportLine } from "../../api/wire/migrationReport";
import { getConnectionSocket } from "../backup/archiver/source";
import { buildJobMysqldConfig, type JobMysqld } from "../backup/physical/mysqld";
import { readRestoreMarker } from "../backup/physical/restoreMarker";
import type { JobProgressTracker } from "../backup/physical/progress";
import { assertVolumeEmpty, resolveRestoreDestination } from "../backup/physical/target";
import type { MysqlClientConfig } from "../backup/dump/client";
import { selectDatabases, DATABASE_SIZES_QUERY, filterUserDatabases } from "../backup/dump/databases";
import { ALL_DATABASES_GRANT_PATTERN, grantDatabasesToOwner } from "../backup/dump/init";
import { loadSqlStream } from "../backup/dump/load";
import { SQL_LOADER_ACCOUNT, createDatadirFromSql } from "../backup/dump/createDatadir";
import { extractReleaseSeries } from "./preflight";
import { createTriggers, prepareMigrationTarget } from "./prepareTarget";
import { summariseMigrationReport } from "./report";
import { buildInsertStatements, streamTableRows, buildRowCopySessionSql, TableChecksum } from "./rows";
import { ExternalServerSession } from "./server";
import { beginConsistentSnapshot } from "./snapshot";
import {
  findFirstSchemaChange,
  readExternalSchema,
  quoteQualifiedName,
  type QualifiedObjectName,
  type ExternalServerSchema,
  type ExternalTableDefinition,
} from "./schema";

/** Recorded in the restore marker instead of a backup path. */
const PATH = "outside";

export interface MigrationCopyDependencies {
  readonly progress: JobProgressTracker;
  readonly signal: AbortSignal;
  log(text: string): void;
}

/** Fills the volume unless an earlier attempt has done so. @throws Error listing any blockers */
export async function copyExternalServer(
  config: MigrationJobConfig,
  dependencies: MigrationCopyDependencies,
): Promise<void> {
  const { data, options, outside, destination } = config;
  const target = resolveRestoreDestination({ data });
  if ((await readRestoreMarker(target))?.path === PATH) return;
  await assertVolumeEmpty(data);
  const source = await ExternalServerSession.connectToAny(outside);
  try {
    await source.rows(buildRowCopySessionSql(source));
    const ownerAccount = `${escape(destination.owner)}@'%'`;
    // The agent later sets the password from the Secret. The temporary grant lets the owner's views be
    // created.
    const first = [
      `CREATE USER ${ownerAccount} IDENTIFIED BY RANDOM PASSWORD`,
      `GRANT ALL ON ${ALL_DATABASES_GRANT_PATTERN} TO ${ownerAccount}`,
    ];
    const datadirOptions = {
      program: buildJobMysqldConfig(config, dependencies.signal),
      options,
      path: PATH,
      clusterId: "",
      first,
    };
    await createDatadirFromSql(target, datadirOptions, async (own) => {
      dependencies.progress.phase("checking");
      const { report, prepared } = await prepareMigrationTarget(own, config, source.endpoint);
      dependencies.log(formatMigrationReportLine(report));
      // A check must not end successfully, because the controller would then take the volume for filled.
      if (!prepared || config.checkOnly === true) throw new Error(summariseMigrationReport(report));
      const gtids = await copy({ source, own, config, around: dependencies }, prepared.schema);
      await createTriggers(own, prepared);
      await own.query(`REVOKE ALL ON ${ALL_DATABASES_GRANT_PATTERN} FROM ${ownerAccount}`);
      await grantDatabasesToOwner(own, destination.owner);
      if (config.isOnce !== true) await own.query(`SET GLOBAL gtid_purged='+${gtids}'`);
    });
  } finally {
    source.close();
  }
}

interface CopyContext {
  readonly source: ExternalServerSession;
  readonly own: JobMysqld;
  readonly config: MigrationJobConfig;
  readonly around: MigrationCopyDependencies;
}

/**
 * @param structure the schema, whose tables exist and are empty
 * @returns the GTID set that matches the copied data
 */
async function copy(context: CopyContext, structure: ExternalServerSchema): Promise<string> {
  const { source, config, around: dependencies } = context;
  const withSecondSession = async <T>(work: (server: ExternalServerSession) => Promise<T>): Promise<T> => {
    const server = await ExternalServerSession.connect(config.outside, source.endpoint);
    return work(server).finally(() => server.close());
  };
  const all = filterUserDatabases(await withSecondSession((server) => server.rows(DATABASE_SIZES_QUERY)));
  const sizes = selectDatabases(all, config.destination.databases, { ignoresCase: false });
  const structureNow = () => withSecondSession((server) => readExternalSchema(server, config.destination));
  const { tables } = structure;
  const wanted = { tables, signal: dependencies.signal, isOnce: config.isOnce };
  const gtids = await withSecondSession((locking) => beginConsistentSnapshot(source, locking, wanted));
  dependencies.progress.phase(
    "copying",
    sizes.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  const isOld = source.isMariadb || extractReleaseSeries(source.version) === "5.7";
  await source.rows("SAVEPOINT unlocked");
  for (const [at, table] of tables.entries()) {
    dependencies.progress.part?.(`table ${at + 1} of ${tables.length} (${table.db}.${table.name})`);
    await withObjectName(table, copyTable(context, table, isOld));
    // Releases the metadata lock, which would otherwise block DDL on this table, and every statement behind
    // it, until the copy ends.
    await source.rows("ROLLBACK TO SAVEPOINT unlocked");
  }
  await source.rows("ROLLBACK");
  const changed = findFirstSchemaChange(structure, await structureNow());
  if (changed !== undefined)
    throw new Error(
      `the definition of ${changed} changed on the source during the copy. Do not run DDL until the copy has finished.`,
    );
  return formatGtidSet(gtids);
}

const withObjectName = (what: QualifiedObjectName, work: Promise<void>): Promise<void> =>
  work.catch((cause: unknown) =>
    Promise.reject(
      new Error(`failed to copy ${quoteQualifiedName(what)}: ${getErrorMessage(cause)}`, { cause }),
    ),
  );

const buildClientConfig = ({ own, config, around: dependencies }: CopyContext): MysqlClientConfig => ({
  socket: own.socket,
  user: SQL_LOADER_ACCOUNT,
  signal: dependencies.signal,
  clients: config.clients,
});

/** Accepts any value that the source accepted. The checksum comparison detects silent changes. */
const LOAD_SESSION =
  "SET time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', foreign_key_checks=0, sql_generate_invisible_primary_key=OFF;\n";

async function copyTable(
  context: CopyContext,
  table: ExternalTableDefinition,
  isOld: boolean,
): Promise<void> {
  const { source, own, around: dependencies } = context;
  const [sourceChecksum, copyChecksum] = [new TableChecksum(), new TableChecksum()];
  const statements = async function* (): AsyncGenerator<Buffer> {
    yield Buffer.from(LOAD_SESSION);
    for await (const statement of buildInsertStatements(
      table,
      streamTableRows(source.connection, table, { isOld, sum: sourceChecksum }),
    )) {
      dependencies.progress.add(statement.length);
      yield statement;
    }
  };
  await loadSqlStream(buildClientConfig(context), statements(), table.db);
  const connection = await createConnection({ socketPath: own.socket, user: SQL_LOADER_ACCOUNT });
  connection.on("error", () => undefined);
  try {
    await connection.query(buildRowCopySessionSql({ isMariadb: false }));
    const rows = streamTableRows(connection, table, { isOld, sum: copyChecksum });
    while ((await rows.next()).done !== true) dependencies.signal.throwIfAborted();
  } finally {
    getConnectionSocket(connection).destroy();
  }
  if (String(copyChecksum) !== String(sourceChecksum))
    throw new Error(
      `the copy differs from the source: the source has ${String(sourceChecksum)}, but the copy has ${String(copyChecksum)}`,
    );
  dependencies.log(`copied and verified ${quoteQualifiedName(table)}: ${String(copyChecksum)} on both sides`);
}
