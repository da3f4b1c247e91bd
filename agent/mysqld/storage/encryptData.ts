/**
 * Ensures that all data on an encrypted member is encrypted, with the most recently requested keys, before
 * any client can connect. A new data directory is initialised without a keyring, and a restored one may
 * contain unencrypted user tables.
 */
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { quoteIdentifier, quoteQualifiedName } from "../../../api/mysql/quote";
import { pathExists } from "../../../utils/pathExists";
import { getErrorMessage } from "../../../utils/errorMessage";
import { SET_SESSION_OPTIONS_SQL } from "../connections/connect";
import { redactMysqlError, type MysqldServer } from "../server";
import { isStatementRejected, type MysqlSession } from "../connections/session";
import { PLAIN_DATABASES, readTablespaceEncryption } from "./tablespaces";
import { runUnloggedOnFencedServer, withBinlogDisabled } from "../connections/unlogged";
import { DROP_TRIAL_TABLE_SQL, rebuildTable } from "./rebuildTable";

const IS_PLAIN =
  "SELECT 1 FROM information_schema.innodb_tablespaces WHERE name = 'mysql' AND encryption = 'N'";

/** Every release encrypts the `mysql` tablespace after the tables. */
export const isMysqlTablespaceUnencrypted = async (session: MysqlSession): Promise<boolean> =>
  (await session.query(IS_PLAIN)).length > 0;

/**
 * This table exists until all data are encrypted. Its rows name the read-only databases that are writable
 * meanwhile, so that a retry makes them read-only again.
 */
const MARKER_TABLE = "porpoise.read_only_database";
const MARKER_EXISTS_QUERY =
  "SELECT 1 FROM information_schema.tables WHERE table_schema = 'porpoise' AND table_name = 'read_only_database'";
const WRITE_MARKER = [
  `CREATE TABLE IF NOT EXISTS ${MARKER_TABLE} (name VARCHAR(64) COLLATE utf8mb4_bin PRIMARY KEY)`,
  `INSERT IGNORE INTO ${MARKER_TABLE} SELECT schema_name FROM information_schema.schemata_extensions WHERE options LIKE '%READ ONLY=1%'`,
];

/** The tables that users have added to the `mysql` database. MySQL's own are in a general tablespace. */
const ADDED_TABLES_QUERY =
  "SELECT SUBSTRING_INDEX(name, '#', 1) name FROM information_schema.innodb_tables WHERE space_type <> 'General' AND name LIKE 'mysql/%'";

/** Each query returns a `name` column. The query for tables also returns `db`. */
const UNENCRYPTED_QUERIES = {
  readOnly: `SELECT name name FROM ${MARKER_TABLE} WHERE CAST(name AS BINARY) IN (SELECT CAST(schema_name AS BINARY) FROM information_schema.schemata)`,
  databases: `SELECT schema_name name FROM ${PLAIN_DATABASES}`,
  tablespaces:
    "SELECT name name FROM information_schema.innodb_tablespaces WHERE space_type = 'General' AND encryption = 'N' AND name <> 'mysql'",
  tables:
    "SELECT table_schema db, table_name name FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND engine = 'InnoDB' AND create_options NOT LIKE '%ENCRYPTION=''Y''%'",
  /** Tables in the system tablespace, which cannot be encrypted. Their names use the file name encoding. */
  shared:
    "SELECT name name FROM information_schema.innodb_tables WHERE space_type = 'System' AND name LIKE '%/%'",
} as const;

interface UnencryptedObject {
  readonly name: string;
  /** Set only for a table. */
  readonly db?: string;
}

export type UnencryptedDatabaseObjects = Readonly<
  Record<keyof typeof UNENCRYPTED_QUERIES, readonly UnencryptedObject[]>
>;

/**
 * Encrypts everything that MySQL can encrypt, and checks the result in the tablespaces. It runs at every start
 * that finds a plain table or database, so a rolling restart repairs a cluster without blocking its writers.
 *
 * @param hasServed the cluster already serves these data. A table that cannot be encrypted is then reported
 * and does not keep the member closed, because only an open cluster lets the user correct it.
 * @throws Error naming what is still in plain text; the server's error
 */
export async function encryptExistingData(server: MysqldServer, hasServed: boolean): Promise<void> {
  const session = server.session("control");
  server.tablespaces = await readTablespaceEncryption(session);
  if (server.tablespaces.plain === 0 && (await session.query(MARKER_EXISTS_QUERY)).length === 0) return;
  const [rejected] = await withBinlogDisabled(server, () => alterPlainData(server, session));
  server.encryptionError = rejected;
  server.tablespaces = await readTablespaceEncryption(session);
  const { plain, examples } = server.tablespaces;
  if (plain === 0 && rejected === undefined)
    return runUnloggedOnFencedServer(server, [`DROP TABLE ${MARKER_TABLE}`]);
  const problem = rejected ?? `some tablespaces are still unencrypted (${examples.join(", ")})`;
  const override = join(dirname(server.options.paths.datadir), "allow-plain-tables");
  if (!hasServed && !(await pathExists(override)))
    throw new Error(
      `${problem}. Fix the cause, or create the file ${override} in the pod to start with unencrypted tables`,
    );
  await rm(override, { force: true });
  server.options.log("some data could not be encrypted; the next start tries again", { plain, problem });
}

/** @returns the statements that MySQL rejected, each with its error */
async function alterPlainData(server: MysqldServer, session: MysqlSession): Promise<string[]> {
  await session.batch([...RELAX_CHECKS, ...WRITE_MARKER, DROP_TRIAL_TABLE_SQL]);
  const data = await findUnencryptedObjects(session);
  const setReadOnly = async (value: 0 | 1): Promise<void> => {
    for (const database of data.readOnly)
      await session.query(`ALTER DATABASE ${quoteName(database)} READ ONLY=${value}`);
  };
  const statements = buildEncryptionStatements(data);
  server.options.log("encrypting the existing data", { statements: statements.length });
  const rejected: string[] = [];
  await setReadOnly(0);
  const run = async ({ statement, table }: EncryptionStep): Promise<void> => {
    // The session may have reconnected after an error, and a logged statement would be an errant transaction.
    if (!table) await session.batch(["SET SESSION sql_log_bin=0", statement]);
    else if (!(await rebuildTable(session, table.db, table.name, table.clauses)))
      rejected.push(
        `${statement}: this would change generated values or timestamps. Copy the rows into a new table with INSERT ... SELECT in the application's time zone, under sql_mode='NO_AUTO_VALUE_ON_ZERO'`,
      );
  };
  for (const step of statements)
    await run(step).catch((error: unknown) => {
      const text = `${step.statement}: ${redactMysqlError(getErrorMessage(error))}`;
      if (!isStatementRejected(error)) throw new Error(text, { cause: error });
      rejected.push(text);
    });
  await session.query("SET SESSION sql_log_bin=0");
  await setReadOnly(1);
  await session.batch([`DELETE FROM ${MARKER_TABLE}`, ...RESTORE_CHECKS]);
  return rejected;
}

/** Uses the key that the keyring prepared before the launch. @throws KeyringUnavailableError */
export async function rotateMasterKey(server: MysqldServer): Promise<void> {
  const { keyring } = server;
  if (keyring === undefined || !(await keyring.isRotationPending())) return;
  await runUnloggedOnFencedServer(server, ["ALTER INSTANCE ROTATE INNODB MASTER KEY"]);
  await keyring.markRotated();
  server.options.log("rotated the InnoDB master key", { rotation: keyring.state.rotation });
}

async function findUnencryptedObjects(session: MysqlSession): Promise<UnencryptedDatabaseObjects> {
  const read = async (kind: keyof typeof UNENCRYPTED_QUERIES): Promise<readonly UnencryptedObject[]> =>
    (await session.query(UNENCRYPTED_QUERIES[kind])).map(({ name, db }) => ({
      name: String(name),
      ...(db !== undefined && { db: String(db) }),
    }));
  const [readOnly, databases] = [await read("readOnly"), await read("databases")];
  const added = await session.query(ADDED_TABLES_QUERY);
  const tables = (await read("tables")).filter(
    (one) => one.db !== "mysql" || added.some(({ name }) => buildFileNamePattern(one).test(String(name))),
  );
  return {
    readOnly,
    databases,
    tablespaces: await read("tablespaces"),
    tables,
    shared: await read("shared"),
  };
}

/**
 * Encryption rebuilds a table, and MySQL would refuse to create some existing tables today: those without a
 * primary key, with zero dates, with rows that are too long, or with a foreign key to a non-unique index.
 * A prepared XA transaction holds its locks for as long as the member is closed, hence the timeout.
 */
const RELAX_CHECKS = [
  "SET SESSION sql_mode='', sql_require_primary_key=OFF, innodb_strict_mode=OFF, foreign_key_checks=OFF",
  "SET SESSION lock_wait_timeout=60 /*!80400 , restrict_fk_on_non_standard_key=OFF */",
];
const RESTORE_CHECKS = [
  "SET SESSION sql_require_primary_key=DEFAULT, innodb_strict_mode=DEFAULT, foreign_key_checks=DEFAULT /*!80400 , restrict_fk_on_non_standard_key=DEFAULT */",
  "SET SESSION explicit_defaults_for_timestamp=DEFAULT",
  SET_SESSION_OPTIONS_SQL,
];

const quoteName = ({ db, name }: UnencryptedObject): string =>
  db === undefined ? quoteIdentifier(name) : quoteQualifiedName(db, name);

/**
 * MySQL encodes special characters in file names. It is harmless if the pattern also matches another table.
 */
function buildFileNamePattern({ db = "", name }: UnencryptedObject): RegExp {
  const encode = (text: string): string => text.replace(/\W/gu, "@([0-9a-f]{4}|[0-9A-Za-z]{2})");
  return new RegExp(`^${encode(db)}/${encode(name)}$`);
}

interface EncryptionStep {
  readonly statement: string;
  /** Set if the statement rebuilds a table. */
  readonly table?: { readonly db: string; readonly name: string; readonly clauses: string };
}

export function buildEncryptionStatements({
  databases,
  tablespaces,
  tables,
  shared,
}: UnencryptedDatabaseObjects): EncryptionStep[] {
  const tablespaceClause = (table: UnencryptedObject): string =>
    shared.some(({ name }) => buildFileNamePattern(table).test(name))
      ? "TABLESPACE=innodb_file_per_table "
      : "";
  return [
    ...databases.map((one) => ({ statement: `ALTER DATABASE ${quoteName(one)} ENCRYPTION='Y'` })),
    ...tablespaces.map((one) => ({ statement: `ALTER TABLESPACE ${quoteName(one)} ENCRYPTION='Y'` })),
    ...tables.map((one) => {
      const clauses = `${tablespaceClause(one)}ENCRYPTION='Y'`;
      return { statement: `ALTER TABLE ${quoteName(one)} ${clauses}`, table: { db: "", ...one, clauses } };
    }),
    { statement: "ALTER TABLESPACE mysql ENCRYPTION='Y'" },
  ];
}
