/**
 * MySQL accepts no values for generated columns, and evaluates all expressions again when it loads a row. This
 * module chooses the session settings under which they have their original values (ADR 107).
 */
import { EXPRESSION_SQL_MODES } from "../../api/mysql/dataOptions";
import { quoteDumpString } from "../../api/mysql/quote";
import type { TableExpressions } from "./expressions";

export type QueryFunction = (sql: string) => Promise<readonly Readonly<Record<string, unknown>>[]>;

export interface RowSettings {
  /** Unless this is UTC, each TIMESTAMP literal needs an offset. */
  readonly timeZone: string;
  readonly sqlMode: string;
}

export const UTC = "+00:00";

export const isFixedOffset = (timeZone: string): boolean => /^[+-]/.test(timeZone);

/** Accepts any value that the original server accepted. */
export const DEFAULT_ROW_SETTINGS: RowSettings = {
  timeZone: UTC,
  sqlMode: "NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES",
};

const SAMPLED_ROWS = 10_000;

/** Returns the settings that correspond to a server's defaults. A pod's system time zone is UTC. */
export const deriveRowSettings = (timeZone: string, sqlMode: string): RowSettings => ({
  timeZone: /^(SYSTEM|(Etc\/)?UTC)$/i.test(timeZone) ? UTC : timeZone,
  sqlMode: [
    DEFAULT_ROW_SETTINGS.sqlMode,
    ...EXPRESSION_SQL_MODES.filter((mode) => sqlMode.toUpperCase().includes(mode)),
  ].join(","),
});

export async function readServerRowSettings(query: QueryFunction): Promise<RowSettings> {
  const [row = {}] = await query("SELECT @@GLOBAL.time_zone time_zone, @@GLOBAL.sql_mode sql_mode");
  return deriveRowSettings(String(row["time_zone"]), String(row["sql_mode"]));
}

/** Returns those of the server's settings that matter to a table, or undefined if none does. */
export function selectRowSettings(server: RowSettings, table: TableExpressions): RowSettings | undefined {
  if (table.usesTimeZone) return server;
  const needsModes = table.hasExpressions && server.sqlMode !== DEFAULT_ROW_SETTINGS.sqlMode;
  return needsModes ? { ...server, timeZone: UTC } : undefined;
}

/**
 * Many drivers set their sessions to UTC whatever the server's default is, so UTC is kept if it explains more
 * of a sample of the rows. Leaves the session in UTC.
 * @param table the quoted name
 */
export async function chooseRowSettings(
  query: QueryFunction,
  server: RowSettings,
  table: string,
  expressions: TableExpressions,
): Promise<RowSettings | undefined> {
  const conditions = expressions.zoneDependent.flatMap(({ kind, name, expression }) => {
    if (kind === "check") return [`(${expression} IS NOT FALSE)`];
    return kind === "stored" ? [`(CAST(${name} AS BINARY) <=> CAST(${expression} AS BINARY))`] : [];
  });
  if (server.timeZone === UTC || conditions.length === 0) return selectRowSettings(server, expressions);
  const countMatches = async (zone: string): Promise<number> => {
    await query(`SET time_zone=${zone}`);
    // An expression may fail in a zone in which it has never been evaluated.
    const [row] = await query(
      `SELECT IFNULL(SUM(n), 0) total FROM (SELECT ${conditions.join(" + ")} n FROM ${table} LIMIT ${SAMPLED_ROWS}) s`,
    ).catch(() => []);
    return Number(String(row?.["total"] ?? 0));
  };
  const prefersUtc = (await countMatches("DEFAULT")) < (await countMatches(`'${UTC}'`));
  return selectRowSettings(prefersUtc ? { ...server, timeZone: UTC } : server, expressions);
}

/** A server without time zone tables would reject a named zone, so it uses its own default instead. */
export function buildRowSettingsStatement({ timeZone, sqlMode }: RowSettings): string {
  const quoted = quoteDumpString(timeZone);
  const zone = isFixedOffset(timeZone)
    ? quoted
    : `IF(CONVERT_TZ(NOW(),'${UTC}',${quoted}) IS NULL,@@GLOBAL.time_zone,${quoted})`;
  return `SET time_zone=${zone}, sql_mode=${quoteDumpString(sqlMode)}`;
}

export const formatRowSettingsLine = (settings: RowSettings): Buffer =>
  Buffer.from(`${buildRowSettingsStatement(settings)};\n`);

export function parseRowSettingsLine(text: string): RowSettings | undefined {
  const [, timeZone, sqlMode = ""] = /^SET time_zone=.*'([^']+)'\)?, sql_mode='([^']*)';$/m.exec(text) ?? [];
  return timeZone === undefined ? undefined : { timeZone, sqlMode };
}
