/** Reads statement statistics from performance_schema.events_statements_summary_by_digest. */
import type { StatementCost, StatementExample } from "../../../api/wire/statements";
import type { SqlRow } from "../../mysqld/connections/session";
import type { MysqldDiagnosticsPort, SqlBatchRunner } from "../../member/control";
import type { StatementTotals } from "./totals";
import { isUserStatement, SYSTEM_DATABASE } from "./userStatements";

const QUERY_TIMEOUT_MS = 10_000;
const TABLE = "performance_schema.events_statements_summary_by_digest";
const PICOSECONDS_PER_SECOND = 1e12;

/** A newline separates the two parts, because neither contains one. */
export const buildDigestKey = (database: string | undefined, digest: string): string =>
  `${digest}\n${database ?? ""}`;
const parseDigestKey = (key: string): [digest: string, database: string | undefined] => {
  const [digest = "", database = ""] = key.split("\n");
  return [digest, database === "" ? undefined : database];
};

/**
 * Returns the totals of recently run digests, or undefined if the Performance Schema is disabled. Queries
 * about the server itself, which are mostly the agent's, are omitted. @throws the server's error
 */
export async function queryDigestTotals(
  { runBatch }: SqlBatchRunner,
  lastSeconds: number | undefined,
): Promise<Map<string, StatementTotals> | undefined> {
  const recentFilter =
    lastSeconds === undefined ? "" : `AND LAST_SEEN > NOW() - INTERVAL ${Math.ceil(lastSeconds)} SECOND`;
  const [on, rows] = await runBatch(
    [
      "SELECT @@performance_schema p",
      `SELECT SCHEMA_NAME db, DIGEST d, COUNT_STAR c, SUM_TIMER_WAIT t, SUM_ROWS_EXAMINED e, SUM_ROWS_SENT s,
        SUM_ERRORS f, IF(SCHEMA_NAME NOT REGEXP '${SYSTEM_DATABASE.source}', '', DIGEST_TEXT) x FROM ${TABLE}
        WHERE DIGEST IS NOT NULL ${recentFilter}`,
    ],
    QUERY_TIMEOUT_MS,
  );
  if (Number(on?.[0]?.["p"]) !== 1) return undefined;
  return new Map(
    (rows ?? [])
      .filter((row) => isUserStatement(getText(row, "db"), getText(row, "x") ?? ""))
      .map((row) => [buildDigestKey(getText(row, "db"), String(row["d"])), parseTotals(row)]),
  );
}

const getText = (row: SqlRow, name: string): string | undefined =>
  typeof row[name] === "string" ? row[name] : undefined;

const parseTotals = ({ c, t, e, s, f }: SqlRow): StatementTotals => ({
  count: Number(c),
  seconds: Number(t) / PICOSECONDS_PER_SECOND,
  rowsExamined: Number(e),
  rowsSent: Number(s),
  errors: Number(f),
});

/** Keeps only hexadecimal digits, because the digest may come from a request. */
const quoteDigest = (digest: string): string => `'${digest.replace(/[^0-9a-f]/g, "")}'`;

/** Adds each digest's text and longest run time to its totals. @throws the server's error */
export async function queryStatementTexts(
  { runBatch }: SqlBatchRunner,
  totalsByDigest: ReadonlyMap<string, StatementTotals>,
): Promise<StatementCost[]> {
  if (totalsByDigest.size === 0) return [];
  const digests = [...new Set([...totalsByDigest.keys()].map((key) => quoteDigest(parseDigestKey(key)[0])))];
  const [rows = []] = await runBatch(
    [
      `SELECT SCHEMA_NAME db, DIGEST d, LEFT(DIGEST_TEXT, 1000) x, MAX_TIMER_WAIT m FROM ${TABLE}
        WHERE DIGEST IN (${digests.join(", ")})`,
    ],
    QUERY_TIMEOUT_MS,
  );
  const known = new Map(rows.map((row) => [buildDigestKey(getText(row, "db"), String(row["d"])), row]));
  return [...totalsByDigest].flatMap(([key, totals]) => {
    const row = known.get(key);
    const [digest, database] = parseDigestKey(key);
    if (row === undefined) return []; // The table was truncated in the meantime.
    const text = String(row["x"]);
    return [
      {
        digest,
        ...(database !== undefined && { database }),
        text,
        ...totals,
        longestSeconds: Number(row["m"]) / PICOSECONDS_PER_SECOND,
      },
    ];
  });
}

export type StatementInspector = Pick<MysqldDiagnosticsPort, "diagnosticsSession" | "explain">;

const EXPLAINABLE_STATEMENT = /^\s*(\(\s*)*(SELECT|WITH|INSERT|REPLACE|UPDATE|DELETE|TABLE|VALUES)\b/i;

/** @throws the server's error */
export async function queryStatementExample(
  mysqld: StatementInspector,
  digest: string,
): Promise<StatementExample> {
  const [rows] = await mysqld.diagnosticsSession.runBatch(
    [
      `SELECT SCHEMA_NAME db, QUERY_SAMPLE_TEXT x FROM ${TABLE} WHERE DIGEST = ${quoteDigest(digest)}
        ORDER BY QUERY_SAMPLE_TIMER_WAIT DESC LIMIT 1`,
    ],
    QUERY_TIMEOUT_MS,
  );
  const row = rows?.[0];
  const example = row && getText(row, "x");
  if (row === undefined || example === undefined || example === "") return {};
  if (!EXPLAINABLE_STATEMENT.test(example))
    return { example, noPlan: "EXPLAIN supports only statements that read or write rows" };
  return { example, ...(await mysqld.explain(example, getText(row, "db"))) };
}
