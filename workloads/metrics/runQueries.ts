/**
 * Runs the user's custom queries on a member, sequentially on one connection. Each runs in a read-only
 * transaction with a time limit that the server enforces.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import type { MonitoredMember, CustomQueriesConfig } from "../../api/wire/metrics";
import { buildGauge, mergeMetricFamilies, type MetricFamilies, type MetricLabels } from "./exposition";
import { withMemberConnection } from "./connection";
import {
  convertRowsToMetrics,
  parseCustomQueries,
  MAX_CUSTOM_QUERY_ROWS,
  type CustomMetricQuery,
} from "./queries";

/** The limit protects the replica. A slower query should be precomputed into a table periodically. */
const QUERY_TIMEOUT_MS = 2_000;

export interface CustomQueryContext {
  readonly labels: MetricLabels;
  readonly signal: AbortSignal;
  log(message: string): void;
}

export async function runCustomQueries(
  config: CustomQueriesConfig,
  member: MonitoredMember,
  context: CustomQueryContext,
): Promise<MetricFamilies> {
  const queries = await readQueries(config.folders, context);
  if (queries.length === 0) return new Map();
  return withMemberConnection(config, member, context.signal, async (connection) => {
    await connection.query(`SET SESSION max_execution_time=${QUERY_TIMEOUT_MS}, lock_wait_timeout=1`);
    const found: MetricFamilies[] = [];
    for (const query of queries) found.push(await runQuery(connection, query, context));
    return mergeMetricFamilies(found);
  });
}

/** Returns the query's metrics and a success gauge, which distinguishes a failure from an empty result. */
async function runQuery(
  connection: Connection,
  query: CustomMetricQuery,
  { labels, signal, log }: CustomQueryContext,
): Promise<MetricFamilies> {
  const help = "Whether the custom query from spec.monitoring.queriesFrom succeeded (1) or failed (0)";
  const buildSuccessMetric = (succeeded: boolean): MetricFamilies =>
    buildGauge("porpoise_query_success", help, [{ ...labels, query: query.name }, Number(succeeded)]);
  try {
    signal.throwIfAborted();
    await connection.query("START TRANSACTION READ ONLY");
    const [rows] = await connection.query(query.sql);
    await connection.query("ROLLBACK");
    if (!Array.isArray(rows)) throw new Error("the statement returned no result set. Use a SELECT statement");
    if (rows.length > MAX_CUSTOM_QUERY_ROWS)
      throw new Error(
        `it returned ${rows.length} rows, but the limit is ${MAX_CUSTOM_QUERY_ROWS}. Aggregate them with GROUP BY`,
      );
    return new Map([
      ...convertRowsToMetrics(query, rows as Record<string, unknown>[], labels),
      ...buildSuccessMetric(true),
    ]);
  } catch (error) {
    log(`custom query ${query.name} failed: ${error instanceof Error ? error.message : String(error)}`);
    return buildSuccessMetric(false);
  }
}

/** The files are read each time, because the kubelet updates them. An invalid file is logged and skipped. */
async function readQueries(
  folders: readonly string[],
  { log }: CustomQueryContext,
): Promise<readonly CustomMetricQuery[]> {
  const found: CustomMetricQuery[] = [];
  for (const folder of folders) {
    const files = await readdir(folder).catch(() => []);
    for (const file of files.filter((name) => !name.startsWith("."))) {
      try {
        found.push(...parseCustomQueries(file, await readFile(join(folder, file), "utf8")));
      } catch (error) {
        log((error as Error).message);
      }
    }
  }
  return found;
}
