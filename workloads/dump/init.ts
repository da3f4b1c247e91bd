/**
 * Initialises a new cluster's data from the SQL files in its spec. The SQL runs as the application account
 * with temporary administrator privileges, so the application owns the objects that it creates, as it does
 * after an import.
 */
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { quoteAccount, quoteIdentifier, quoteString } from "../../api/mysql/quote";
import type { InitJobConfig, InitSqlSource } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import { STREAM_PRIVILEGE } from "../../api/mysql/binlogAccount";
import { ROOT_DYNAMIC_PRIVILEGES, ROOT_PRIVILEGES } from "../../api/mysql/initialData";
import { getSeriesFeatures } from "../../api/mysql/series";
import { buildJobMysqldConfig, readMysqldBinaryVersion, type JobMysqld } from "../job/mysqld";
import { readRestoreMarker } from "../dataDirectory/restoreMarker";
import { reportFindings } from "../job/differences";
import type { JobProgressTracker } from "../job/progress";
import { assertVolumeEmpty, resolveRestoreDestination } from "../dataDirectory/target";
import type { BackupObjectStore } from "../store/store";
import type { MysqlClientConfig } from "./client";
import { DATABASE_SIZES_QUERY, filterUserDatabases } from "./databases";
import { findMissingDefiners } from "./definers";
import {
  applyImportFilter,
  followDoubleByteCharset,
  selectSqlFromFilter,
} from "../../lib/sqlDump/importFilter";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { ExportReview } from "./exportReview";
import { loadSqlStream } from "./load";
import { createDatadirFromSql } from "./createDatadir";
import { MISSING_DEFINER_HINT, explainSqlError } from "../../lib/sqlDump/sqlErrorHints";
import { peekStreamStart, InvalidSqlFileError, decodeSqlFile } from "../../lib/sqlDump/sqlText";

/** Recorded in the restore marker instead of a backup path. */
const PATH = "sql";
/** A temporary role with the administrator's privileges. */
const ROLE = "porpoise_init";
const ACCOUNTS_QUERY = "SELECT user user, host host FROM mysql.user";
const ALL_DATABASES_GRANT_PATTERN = "`%`.*";

export interface SqlInitDependencies {
  readonly store: BackupObjectStore | undefined;
  readonly progress: JobProgressTracker;
  readonly signal: AbortSignal;
}

/**
 * Fills the volume unless an earlier attempt has done so.
 * @throws Error with the file, the line and MySQL's message. The volume is then left empty.
 */
export async function initialiseFromSql(
  config: InitJobConfig,
  dependencies: SqlInitDependencies,
): Promise<void> {
  const { data, options, database, owner, sql } = config;
  const target = resolveRestoreDestination({ data });
  if ((await readRestoreMarker(target, dependencies.progress))?.path === PATH) return;
  await assertVolumeEmpty(data);
  const files = (await Promise.all(sql.map((source) => listSqlFiles(source, dependencies.store)))).flat();
  const mysqld = {
    ...buildJobMysqldConfig(config, dependencies.signal, dependencies.progress),
    runsUserSql: true,
  };
  dependencies.progress.startPhase("loading");
  const version = await readMysqldBinaryVersion(mysqld);
  await createDatadirFromSql(
    target,
    { mysqld, options, path: PATH, clusterId: "", initStatements: buildOwnerStatements(config, version) },
    async (server) => {
      const { signal, progress } = dependencies;
      const clientConfig: MysqlClientConfig = {
        socket: server.socket,
        user: owner,
        signal,
        clients: config.clients,
      };
      await createDatabase(server, config);
      const review = new ExportReview(`${owner}@%`);
      for (const file of files) {
        // The temporary grant on all databases then matches none.
        if (await hasLiteralGrants(server)) await grantDatabasesToOwner(server, owner);
        review.startFile(database);
        const existingAccounts = new Set(
          (await server.query(ACCOUNTS_QUERY)).map(({ user, host }) => `${user}@${host}`),
        );
        await loadFile(clientConfig, file, { database, existingAccounts, progress, review });
        await server.inOneSession((query) => review.endFile(query));
        if (getSeriesFeatures(version).allowsMissingDefiners === true) await assertDefiners(server, file);
      }
      reportFindings(review.listFindings(), config, progress);
      await server.query(`DROP ROLE ${ROLE}`);
      await server.query(`REVOKE ALL ON ${ALL_DATABASES_GRANT_PATTERN} FROM ${quoteAccount(owner, "%")}`);
      await grantDatabasesToOwner(server, owner);
      // The agent later sets the password from the Secret.
      await server.query(`ALTER USER ${quoteAccount(owner, "%")} IDENTIFIED BY RANDOM PASSWORD`);
    },
  );
}

async function createDatabase(
  server: Pick<JobMysqld, "query">,
  { database, charset, collation }: InitJobConfig,
): Promise<void> {
  const set = charset === undefined ? "" : ` CHARACTER SET ${quoteString(charset)}`;
  const order = collation === undefined ? "" : ` COLLATE ${quoteString(collation)}`;
  await server.query(`CREATE DATABASE ${quoteIdentifier(database)}${set}${order}`).catch((error: unknown) => {
    throw new Error(`cannot create database ${database}: ${getErrorMessage(error)}`, { cause: error });
  });
}

/** A database name in a grant is a pattern unless `partial_revokes` is on. */
const hasLiteralGrants = async (server: Pick<JobMysqld, "query">): Promise<boolean> =>
  Number((await server.query("SELECT @@partial_revokes is_literal"))[0]?.["is_literal"]) === 1;

/** Grants the owner all privileges on every user database. */
export async function grantDatabasesToOwner(server: Pick<JobMysqld, "query">, owner: string): Promise<void> {
  const isLiteral = await hasLiteralGrants(server);
  for (const { name } of filterUserDatabases(await server.query(DATABASE_SIZES_QUERY))) {
    const pattern = isLiteral ? name : name.replace(/([_%\\])/g, "\\$1");
    await server.query(`GRANT ALL ON ${quoteIdentifier(pattern)}.* TO ${quoteAccount(owner, "%")}`);
  }
}

/** Creates the owner's account, temporarily with root's privileges and the one to read the binary log. */
function buildOwnerStatements({ owner, encryption }: InitJobConfig, version: string): string[] {
  const [anyDefiner = ""] = getSeriesFeatures(version).definerPrivileges;
  const account = quoteAccount(owner, "%");
  return [
    `CREATE ROLE ${ROLE}`,
    `GRANT ${ROOT_PRIVILEGES}, ${STREAM_PRIVILEGE} ON *.* TO ${ROLE} WITH GRANT OPTION`,
    `GRANT ${ROOT_DYNAMIC_PRIVILEGES}, ${anyDefiner} ON *.* TO ${ROLE} WITH GRANT OPTION`,
    // MySQL then rejects a handwritten ENCRYPTION='N'.
    ...(encryption ? [`REVOKE TABLE_ENCRYPTION_ADMIN ON *.* FROM ${ROLE}`] : []),
    `CREATE USER ${account} DEFAULT ROLE ${ROLE}`,
    // MySQL considers only the default roles of a view's definer, and a file may change them.
    `GRANT ALL ON ${ALL_DATABASES_GRANT_PATTERN} TO ${account}`,
  ];
}

interface SqlFile {
  readonly title: string;
  readonly isSecret: boolean;
  open(): AsyncIterable<Buffer>;
}

/** @throws Error if the source has no files */
async function listSqlFiles(
  { title, folder, path, isSecret = false }: InitSqlSource,
  store: BackupObjectStore | undefined,
): Promise<SqlFile[]> {
  if (folder !== undefined) {
    // Kubernetes adds its own folders, whose names start with two dots.
    const names = (await readdir(folder)).filter((name) => !name.startsWith("..")).sort();
    if (names.length === 0) throw new Error(`${title} is empty`);
    return names.map((name) => ({
      title: `${title}, ${name}`,
      isSecret,
      open: () => createReadStream(join(folder, name)) as AsyncIterable<Buffer>,
    }));
  }
  if (store === undefined || path === undefined) throw new Error(`${title} does not specify an SQL file`);
  const open = async function* (): AsyncGenerator<Buffer> {
    yield* (await store.get(path)) as AsyncIterable<Buffer>;
  };
  return [{ title: `${title}, ${path}`, isSecret, open }];
}

interface LoadOptions {
  readonly database: string;
  /** The existing accounts, as user@host. */
  readonly existingAccounts: ReadonlySet<string>;
  readonly review: ExportReview;
  readonly progress: JobProgressTracker;
}

async function loadFile(
  server: MysqlClientConfig,
  file: SqlFile,
  { database, existingAccounts, progress, review }: LoadOptions,
): Promise<void> {
  const counted = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of file.open()) {
      progress.addBytes(chunk.length);
      yield chunk;
    }
  };
  const { firstBytes, stream } = await peekStreamStart(decodeSqlFile(counted())).catch((error: unknown) => {
    throw prefixWithFileName(file, error);
  });
  const filter = selectSqlFromFilter(firstBytes);
  if (!filter) await review.addFileStart(firstBytes);
  try {
    await loadSqlStream(
      server,
      filter
        ? applyImportFilter(stream, { ...filter, accounts: existingAccounts }, (piece) => review.add(piece))
        : followDoubleByteCharset(stream, firstBytes),
      database,
    );
  } catch (error) {
    if (!(error instanceof StatementRejectedError) || error.line === undefined)
      throw prefixWithFileName(file, error);
    throw new Error(`${file.title}, line ${error.line}: ${explainSqlError(error.message, file)}`, {
      cause: error,
    });
  }
}

/**
 * A view or stored program whose definer does not exist fails when it is used. @throws Error naming the
 * account
 */
async function assertDefiners(server: Pick<JobMysqld, "query">, { title }: SqlFile): Promise<void> {
  const accounts = await server.query(ACCOUNTS_QUERY);
  const [lost] = await findMissingDefiners((statement) => server.query(statement), accounts);
  if (lost !== undefined)
    throw new Error(`${title}: the definer account ${lost} does not exist. ${MISSING_DEFINER_HINT}`);
}

function prefixWithFileName({ title, isSecret }: SqlFile, error: unknown): unknown {
  if (error instanceof InvalidSqlFileError) return new Error(`${title}: ${error.message}`, { cause: error });
  if (error instanceof StatementRejectedError)
    return new Error(`${title}: ${explainSqlError(error.message, { isSecret })}`, { cause: error });
  return error;
}
