/**
 * Rebuilds a user's table without changing its values. MySQL evaluates generated columns and checks again in the
 * rebuilding session, so a trial copy first finds a time zone that reproduces them (ADR 106).
 */
import { quoteIdentifier, quoteQualifiedName } from "../../../api/mysql/quote";
import { type TableExpressions, analyseExpressions, isIndexElement } from "../../../lib/sqlDump/expressions";
import {
  chooseRowSettings,
  DEFAULT_ROW_SETTINGS,
  readServerRowSettings,
} from "../../../lib/sqlDump/rowSettings";
import { buildUserDataSessionSql } from "../connections/connect";
import { getMysqlErrorNumber, type MysqlSession, type SqlRow } from "../connections/session";

/** Other databases encrypt by default, and so reject a copy of a table in the system tablespace. */
const TRIAL_TABLE = "mysql.porpoise_rebuild_trial";
export const DROP_TRIAL_TABLE_SQL = `DROP TABLE IF EXISTS ${TRIAL_TABLE}`;

const UTC = "'+00:00'";
/** A duplicate key, a row without a partition, and a violated check. Another time zone may avoid them. */
const VALUE_ERRORS: readonly unknown[] = [1062, 1526, 3819];

/** The session may have reconnected after an error, and a logged statement would be an errant transaction. */
const buildSetup = (zone: string): string[] => [
  buildUserDataSessionSql("NO_AUTO_VALUE_ON_ZERO", "ALLOW_INVALID_DATES"),
  // With OFF, ALTER TABLE can add ON UPDATE CURRENT_TIMESTAMP to a column.
  `SET SESSION sql_log_bin=0, explicit_defaults_for_timestamp=ON, time_zone=${zone}`,
];

/**
 * Runs ALTER TABLE with `clauses`, without the binary log. The caller must reset the session's options.
 * @returns false, without changing the table, if its values cannot be reproduced
 * @throws the server's error
 */
export async function rebuildTable(
  session: MysqlSession,
  db: string,
  name: string,
  clauses: string,
): Promise<boolean> {
  const table = quoteQualifiedName(db, name);
  const { "Create Table": definition } = await session.row(`SHOW CREATE TABLE ${table}`);
  const columns = await session.query(`SHOW COLUMNS FROM ${table}`);
  const expressions = analyseExpressions(String(definition));
  const needsTrial =
    expressions.usesTimeZone ||
    columns.some((column) => String(column["Extra"]).includes("STORED GENERATED"));
  for await (const zone of listCandidateZones(session, table, expressions)) {
    const trial = { table, columns, clauses, zone };
    if (!needsTrial || (await isCopyEqual(session, trial))) {
      await session.batch([...buildSetup(zone), `ALTER TABLE ${table} ${clauses}`]);
      return true;
    }
  }
  return false;
}

/**
 * In a zone with daylight saving time, ALTER TABLE moves a TIMESTAMP in the repeated hour, so UTC is used wherever
 * it makes no other difference. Many drivers also write in UTC, which only stored values or checks can confirm.
 */
async function* listCandidateZones(
  session: MysqlSession,
  table: string,
  expressions: TableExpressions,
): AsyncGenerator<string> {
  const { usesTimeZone, zoneDependent } = expressions;
  yield usesTimeZone ? "DEFAULT" : UTC;
  if (!usesTimeZone || !zoneDependent.some(({ kind }) => kind === "stored" || kind === "check")) return;
  // UTC can reproduce the stored values by chance, and still give wrong index entries.
  if (!zoneDependent.some(isIndexElement) || (await wasWrittenInUtc(session, table, expressions))) yield UTC;
}

async function wasWrittenInUtc(
  session: MysqlSession,
  table: string,
  expressions: TableExpressions,
): Promise<boolean> {
  const query = (sql: string): Promise<readonly SqlRow[]> => session.query(sql);
  const settings = await chooseRowSettings(query, await readServerRowSettings(query), table, expressions);
  return settings?.timeZone === DEFAULT_ROW_SETTINGS.timeZone;
}

interface Trial {
  readonly table: string;
  /** The rows of SHOW COLUMNS. */
  readonly columns: readonly SqlRow[];
  readonly clauses: string;
  readonly zone: string;
}

async function isCopyEqual(
  session: MysqlSession,
  { table, columns, clauses, zone }: Trial,
): Promise<boolean> {
  const listExcept = (extra: RegExp): string[] =>
    columns
      .filter((column) => !extra.test(String(column["Extra"])))
      .map((column) => quoteIdentifier(String(column["Field"])));
  const written = listExcept(/(VIRTUAL|STORED) GENERATED/).join(", ");
  // Without other columns, the generated values are constants.
  if (written === "") return true;
  const hashes = listExcept(/VIRTUAL GENERATED/).map((column) => `IFNULL(CRC32(${column}), -1)`);
  const buildChecksum = (of: string): string =>
    `(SELECT SUM(CRC32(CONCAT_WS(',', ${hashes.join(", ")}))) FROM ${of})`;
  try {
    const results = await session.batch([
      ...buildSetup(zone),
      `CREATE TABLE ${TRIAL_TABLE} LIKE ${table}`,
      `INSERT INTO ${TRIAL_TABLE} (${written}) SELECT ${written} FROM ${table}`,
      `ALTER TABLE ${TRIAL_TABLE} ${clauses}`,
      `SET SESSION time_zone=${UTC}`,
      `SELECT 1 WHERE ${buildChecksum(table)} <=> ${buildChecksum(TRIAL_TABLE)}`,
    ]);
    return results.at(-1)?.length === 1;
  } catch (error) {
    if (VALUE_ERRORS.includes(getMysqlErrorNumber(error))) return false;
    throw error;
  } finally {
    await session.batch(["SET SESSION sql_log_bin=0", DROP_TRIAL_TABLE_SQL]);
  }
}
