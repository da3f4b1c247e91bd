/**
 * Finds the AUTO_INCREMENT columns that are closest to their maximum. mysqld_exporter's collector reads
 * counters that can be a day old, and exports two series for every table on every scrape (ADR 0053).
 */
import type { Connection, RowDataPacket } from "mysql2/promise";
import type { MonitoredMember } from "../../api/wire/metrics";
import { buildGauge, type MetricFamilies, type MetricLabels } from "./exposition";

const METRIC = "porpoise_auto_increment_used_ratio";
const MAX_REPORTED_COLUMNS = 10;

/** The pause after a scan is this multiple of its duration, so that scans run for 0.5% of the time. */
const PAUSE_FACTOR = 200;
const MIN_PAUSE_MS = 60_000;
const MAX_PAUSE_MS = 3_600_000;
const SCAN_TIMEOUT_MS = 120_000;

const INTEGER_BITS: Readonly<Record<string, number>> = {
  tinyint: 8,
  smallint: 16,
  mediumint: 24,
  int: 32,
  bigint: 64,
};

/** Without the expiry of 0, MySQL would return cached counters, and would write to that cache. */
const SESSION_SQL = `SET SESSION information_schema_stats_expiry = 0, lock_wait_timeout = 1, max_execution_time = ${SCAN_TIMEOUT_MS}`;
const USER_SCHEMAS = "table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
const COLUMNS_SQL = `SELECT table_schema AS \`schema\`, table_name AS \`table\`, column_name AS \`column\`, column_type AS type
  FROM information_schema.columns WHERE ${USER_SCHEMAS} AND extra LIKE '%auto_increment%'`;
const COUNTERS_SQL = `SELECT table_schema AS \`schema\`, table_name AS \`table\`, auto_increment AS nextValue
  FROM information_schema.tables WHERE ${USER_SCHEMAS} AND table_type = 'BASE TABLE'`;

interface TableName {
  readonly schema: string;
  readonly table: string;
}

export interface AutoIncrementColumn extends TableName {
  readonly column: string;
  /** The full column type, such as `int unsigned`. */
  readonly type: string;
}

export interface AutoIncrementCounter extends TableName {
  readonly nextValue: number | null;
}

export interface AutoIncrementUsage extends TableName {
  readonly column: string;
  /** The used fraction of the positive values that the column can hold. */
  readonly ratio: number;
}

/** Returns undefined for FLOAT and DOUBLE, which only MySQL 8.0 allows. */
function findMaximumValue(type: string): number | undefined {
  const bits = INTEGER_BITS[type.split(/\W/)[0] ?? ""];
  return bits === undefined ? undefined : 2 ** (type.includes("unsigned") ? bits : bits - 1) - 1;
}

/** Pure. */
export function selectFullestColumns(
  columns: readonly AutoIncrementColumn[],
  counters: readonly AutoIncrementCounter[],
): readonly AutoIncrementUsage[] {
  const toKey = ({ schema, table }: TableName): string => JSON.stringify([schema, table]);
  const nextValues = new Map(counters.map((counter) => [toKey(counter), counter.nextValue]));
  return columns
    .flatMap(({ type, ...name }) => {
      const nextValue = nextValues.get(toKey(name));
      const maximum = findMaximumValue(type);
      return nextValue && maximum ? [{ ...name, ratio: Math.min(1, (nextValue - 1) / maximum) }] : [];
    })
    .sort((a, b) => b.ratio - a.ratio)
    .slice(0, MAX_REPORTED_COLUMNS);
}

export async function queryAutoIncrementUsage(
  connection: Connection,
): Promise<readonly AutoIncrementUsage[]> {
  await connection.query(SESSION_SQL);
  const [columns] = await connection.query<(AutoIncrementColumn & RowDataPacket)[]>(COLUMNS_SQL);
  const [counters] = await connection.query<(AutoIncrementCounter & RowDataPacket)[]>(COUNTERS_SQL);
  return selectFullestColumns(columns, counters);
}

export interface AutoIncrementScannerDependencies {
  scan(member: MonitoredMember, signal: AbortSignal): Promise<readonly AutoIncrementUsage[]>;
  /** A monotonic clock. */
  nowMs(): number;
  log(message: string): void;
}

/** Scans in the background, so that the number of tables does not affect the duration of a scrape. */
export class AutoIncrementScanner {
  private usage: readonly AutoIncrementUsage[] = [];
  private nextScanAtMs = 0;

  constructor(private readonly dependencies: AutoIncrementScannerDependencies) {}

  /**
   * Only the primary knows every value that is used up: those of failed and ignored inserts are not
   * replicated. Never rejects.
   */
  async scanIfDue(primary: MonitoredMember): Promise<void> {
    const { dependencies } = this;
    const startedAtMs = dependencies.nowMs();
    if (startedAtMs < this.nextScanAtMs) return;
    this.nextScanAtMs = Infinity;
    this.usage = await dependencies
      .scan(primary, AbortSignal.timeout(SCAN_TIMEOUT_MS))
      .catch((error: unknown) => {
        dependencies.log(
          `failed to read the AUTO_INCREMENT counters of ${primary.instance}: ${String(error)}`,
        );
        return [];
      });
    const endedAtMs = dependencies.nowMs();
    const pauseMs = (endedAtMs - startedAtMs) * PAUSE_FACTOR;
    this.nextScanAtMs = endedAtMs + Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, pauseMs));
  }

  buildMetrics(labels: MetricLabels): MetricFamilies {
    const help = "Used fraction of the range of an AUTO_INCREMENT column, for the ten fullest columns";
    const samples = this.usage.map(({ ratio, ...name }) => [{ ...labels, ...name }, ratio] as const);
    return buildGauge(METRIC, help, ...samples);
  }
}
