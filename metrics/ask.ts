/**
 * Runs the user's custom queries on a member, sequentially on one connection. Each runs in a read-only
 * transaction with a time limit that the server enforces.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection, type Connection } from "mysql2/promise";
import type { MonitoredMember, QueriesConfig } from "../api/wire/metrics";
import { family, merged, type Families, type Labels } from "./exposition";
import { readLogin } from "./login";
import { familiesOf, queriesIn, ROWS_MAX, type Query } from "./queries";

/** The limit protects the replica. A slower query should be precomputed into a table periodically. */
const LIMIT_MS = 2_000;
const CONNECT_MS = 3_000;

export interface Heard {
  readonly labels: Labels;
  readonly signal: AbortSignal;
  log(message: string): void;
}

export async function askOwn(
  config: QueriesConfig,
  { host, port = 0 }: MonitoredMember,
  heard: Heard,
): Promise<Families> {
  const queries = await readQueries(config.folders, heard);
  if (queries.length === 0) return new Map();
  const { username: user, password } = await readLogin(config.account);
  const ssl = { ca: await readFile(config.authority, "utf8") };
  const connection = await createConnection({ host, port, user, password, ssl, connectTimeout: CONNECT_MS });
  // A connection error also rejects the pending query, which reports it.
  connection.on("error", () => undefined);
  const end = (): void => connection.destroy();
  heard.signal.addEventListener("abort", end);
  try {
    await connection.query(`SET SESSION max_execution_time=${LIMIT_MS}, lock_wait_timeout=1`);
    const found: Families[] = [];
    for (const query of queries) found.push(await one(connection, query, heard));
    return merged(found);
  } finally {
    heard.signal.removeEventListener("abort", end);
    end();
  }
}

/** Returns the query's metrics and a success gauge, which distinguishes a failure from an empty result. */
async function one(connection: Connection, query: Query, { labels, signal, log }: Heard): Promise<Families> {
  const told = (isGood: boolean): readonly [string, ReturnType<typeof family>] => [
    "porpoise_query_success",
    family("Whether the custom query from spec.monitoring.queriesFrom succeeded (1) or failed (0)", "gauge", [
      ["porpoise_query_success", { ...labels, query: query.name }, Number(isGood)],
    ]),
  ];
  try {
    signal.throwIfAborted();
    await connection.query("START TRANSACTION READ ONLY");
    const [rows] = await connection.query(query.sql);
    await connection.query("ROLLBACK");
    if (!Array.isArray(rows)) throw new Error("the statement returned no result set. Use a SELECT statement");
    if (rows.length > ROWS_MAX)
      throw new Error(
        `it returned ${rows.length} rows, but the limit is ${ROWS_MAX}. Aggregate them with GROUP BY`,
      );
    return new Map([...familiesOf(query, rows as Record<string, unknown>[], labels), told(true)]);
  } catch (error) {
    log(`custom query ${query.name} failed: ${error instanceof Error ? error.message : String(error)}`);
    return new Map([told(false)]);
  }
}

/** The files are read each time, because the kubelet updates them. An invalid file is logged and skipped. */
async function readQueries(folders: readonly string[], { log }: Heard): Promise<readonly Query[]> {
  const found: Query[] = [];
  for (const folder of folders) {
    const files = await readdir(folder).catch(() => []);
    for (const file of files.filter((name) => !name.startsWith("."))) {
      try {
        found.push(...queriesIn(file, await readFile(join(folder, file), "utf8")));
      } catch (error) {
        log((error as Error).message);
      }
    }
  }
  return found;
}
