/** Reads statement statistics from performance_schema.events_statements_summary_by_digest. */
import type { StatementCost, StatementExample } from "../../api/wire/statements";
import type { Row } from "../mysqld/session";
import type { LogsPort, TableReader } from "../replication/control";
import type { Totals } from "./count";

const LIMIT_MS = 10_000;
const TABLE = "performance_schema.events_statements_summary_by_digest";
const SECOND = 1e12;

/** A newline separates the two parts, because neither contains one. */
export const keyOf = (database: string | undefined, digest: string): string => `${digest}\n${database ?? ""}`;
const partsOf = (key: string): [digest: string, database: string | undefined] => {
  const [digest = "", database = ""] = key.split("\n");
  return [digest, database === "" ? undefined : database];
};

/**
 * Returns the totals of recently run digests, or undefined if the Performance Schema is disabled. Queries
 * about the server itself, which are mostly the agent's, are omitted. @throws the server's error
 */
export async function askTotals(
  { ask }: TableReader,
  lastSeconds: number | undefined,
): Promise<Map<string, Totals> | undefined> {
  const lately =
    lastSeconds === undefined ? "" : `AND LAST_SEEN > NOW() - INTERVAL ${Math.ceil(lastSeconds)} SECOND`;
  const [on, rows] = await ask(
    [
      "SELECT @@performance_schema p",
      `SELECT SCHEMA_NAME db, DIGEST d, COUNT_STAR c, SUM_TIMER_WAIT t, SUM_ROWS_EXAMINED e, SUM_ROWS_SENT s,
        SUM_ERRORS f FROM ${TABLE}
        WHERE DIGEST IS NOT NULL AND (SCHEMA_NAME IS NOT NULL OR DIGEST_TEXT NOT REGEXP '^(SET|SHOW|SELECT @@)|_schema\`')
        ${lately}`,
    ],
    LIMIT_MS,
  );
  if (Number(on?.[0]?.["p"]) !== 1) return undefined;
  return new Map((rows ?? []).map((row) => [keyOf(textIn(row, "db"), String(row["d"])), totalsIn(row)]));
}

const textIn = (row: Row, name: string): string | undefined =>
  typeof row[name] === "string" ? row[name] : undefined;

const totalsIn = ({ c, t, e, s, f }: Row): Totals => ({
  count: Number(c),
  seconds: Number(t) / SECOND,
  rowsExamined: Number(e),
  rowsSent: Number(s),
  errors: Number(f),
});

/** Keeps only hexadecimal digits, because the digest may come from a request. */
const quoted = (digest: string): string => `'${digest.replace(/[^0-9a-f]/g, "")}'`;

/** Adds each digest's text and longest run time to its totals. @throws the server's error */
export async function describe(
  { ask }: TableReader,
  costs: ReadonlyMap<string, Totals>,
): Promise<StatementCost[]> {
  if (costs.size === 0) return [];
  const digests = [...new Set([...costs.keys()].map((key) => quoted(partsOf(key)[0])))];
  const [rows = []] = await ask(
    [
      `SELECT SCHEMA_NAME db, DIGEST d, LEFT(DIGEST_TEXT, 1000) x, MAX_TIMER_WAIT m FROM ${TABLE}
        WHERE DIGEST IN (${digests.join(", ")})`,
    ],
    LIMIT_MS,
  );
  const known = new Map(rows.map((row) => [keyOf(textIn(row, "db"), String(row["d"])), row]));
  return [...costs].flatMap(([key, totals]) => {
    const row = known.get(key);
    const [digest, database] = partsOf(key);
    if (row === undefined) return []; // The table was truncated in the meantime.
    const text = String(row["x"]);
    return [
      {
        digest,
        ...(database !== undefined && { database }),
        text,
        ...totals,
        longestSeconds: Number(row["m"]) / SECOND,
      },
    ];
  });
}

export type Explaining = Pick<LogsPort, "about" | "explain">;

const EXPLAINED = /^\s*(\(\s*)*(SELECT|WITH|INSERT|REPLACE|UPDATE|DELETE|TABLE|VALUES)\b/i;

/** @throws the server's error */
export async function exampleOf(mysqld: Explaining, digest: string): Promise<StatementExample> {
  const [rows] = await mysqld.about.ask(
    [
      `SELECT SCHEMA_NAME db, QUERY_SAMPLE_TEXT x FROM ${TABLE} WHERE DIGEST = ${quoted(digest)}
        ORDER BY QUERY_SAMPLE_TIMER_WAIT DESC LIMIT 1`,
    ],
    LIMIT_MS,
  );
  const row = rows?.[0];
  const example = row && textIn(row, "x");
  if (row === undefined || example === undefined || example === "") return {};
  if (!EXPLAINED.test(example))
    return { example, noPlan: "EXPLAIN supports only statements that read or write rows" };
  return { example, ...(await mysqld.explain(example, textIn(row, "db"))) };
}
