/** Finds the tables to which Group Replication rejects writes with error 3098, for the status. */
import type { TableSample, UnwritableTables } from "../../../api/wire/memberStatus";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { ManagedMysqldOptions } from "../../mysqld/options";
import type { MysqlSession, SqlRow } from "../../mysqld/connections/session";
import { EVENTUAL_CONSISTENCY_SQL } from "../../mysqld/sql";

const MAX_EXAMPLES = 5;
const QUERY_TIMEOUT_MS = 30_000;
const MIN_PAUSE_MS = 60_000;
/** The pause is this many times as long as the last scan, so a large schema is scanned less often. */
const PAUSE_FACTOR = 100;

/**
 * MySQL also marks a unique key as PRI if it can serve as the primary key. Grouping reads each view once,
 * whereas the cost of a join between them would depend on the optimiser. No user table is opened.
 */
const WITHOUT_KEY = `SELECT db, name FROM (
    SELECT table_schema db, table_name name, 0 has_key FROM information_schema.tables WHERE table_type = 'BASE TABLE'
    UNION ALL SELECT table_schema, table_name, 1 FROM information_schema.columns WHERE column_key = 'PRI'
  ) marked GROUP BY db, name HAVING MAX(has_key) = 0`;
const FOREIGN_KEYS = "information_schema.referential_constraints";
const CASCADES =
  "(update_rule NOT IN ('RESTRICT', 'NO ACTION') OR delete_rule NOT IN ('RESTRICT', 'NO ACTION'))";
const WITH_CASCADE = `SELECT DISTINCT constraint_schema db, table_name name FROM ${FOREIGN_KEYS} WHERE ${CASCADES}`;
/** Lists each foreign key twice, once from the child's side and once from the parent's. */
const LINKS = `SELECT constraint_schema db, table_name name, ${CASCADES} cascades,
    unique_constraint_schema other_db, referenced_table_name other_name, 0 other_cascades FROM ${FOREIGN_KEYS}
  UNION ALL SELECT unique_constraint_schema, referenced_table_name, 0,
    constraint_schema, table_name, ${CASCADES} FROM ${FOREIGN_KEYS}`;
/**
 * MySQL rejects a write if any table that it opens has a cascading key, including a parent or child that it
 * opens only to check an ordinary foreign key.
 */
const LINKED_TO_CASCADE = `SELECT db, name FROM (
    SELECT db, name, cascades, MAX(other_cascades) OVER (PARTITION BY other_db, other_name) linked FROM (${LINKS}) links
  ) marked GROUP BY db, name HAVING MAX(linked) = 1 AND MAX(cascades) = 0`;

const buildSampleSql = (tables: string): string =>
  `SELECT db, name, COUNT(*) OVER () total FROM (${tables}) matching
    WHERE db NOT IN ('mysql', 'sys', 'performance_schema', 'porpoise') ORDER BY db, name LIMIT ${MAX_EXAMPLES}`;

function parseSample(rows: readonly SqlRow[] = []): TableSample | undefined {
  const examples = rows.map(({ db, name }) => `${String(db)}.${String(name)}`);
  return rows[0] && { count: Number(rows[0]["total"]), examples };
}

export interface TableScannerDependencies {
  /** A session that nothing else uses, because a scan can be slow. */
  readonly session: Pick<MysqlSession, "batch" | "abort">;
  readonly log: ManagedMysqldOptions["log"];
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
}

export class UnwritableTableScanner {
  private tables: UnwritableTables | undefined;
  private scope: { readonly epoch: number; readonly isMultiPrimary: boolean } | undefined;
  private nextScanAt = -Infinity;
  private isScanning = false;

  constructor(private readonly dependencies: TableScannerDependencies) {}

  /**
   * Returns the last result for this epoch and mode, and refreshes it in the background. Only the primary has
   * an `epoch`, so no other member scans.
   */
  getTables(epoch: number | undefined, isMultiPrimary: boolean): UnwritableTables | undefined {
    if (epoch === undefined) return undefined;
    const isCurrent = this.scope?.epoch === epoch && this.scope.isMultiPrimary === isMultiPrimary;
    if (!this.isScanning && (!isCurrent || this.dependencies.now() >= this.nextScanAt)) {
      if (!isCurrent) this.tables = undefined;
      this.scope = { epoch, isMultiPrimary };
      void this.scan(isMultiPrimary);
    }
    return isCurrent ? this.tables : undefined;
  }

  /** Ends a running scan and postpones the next, so that a switchover does not have to wait for either. */
  postpone(): void {
    const { session, now } = this.dependencies;
    this.nextScanAt = Math.max(this.nextScanAt, now() + MIN_PAUSE_MS);
    if (this.isScanning) session.abort(new Error("a switchover has started"));
  }

  private async scan(isMulti: boolean): Promise<void> {
    const { session, log, now } = this.dependencies;
    const startedAt = now();
    const queries = isMulti ? [WITHOUT_KEY, WITH_CASCADE, LINKED_TO_CASCADE] : [WITHOUT_KEY];
    this.isScanning = true;
    try {
      const [, , withoutKey, withCascade, linkedToCascade] = await session.batch(
        [
          EVENTUAL_CONSISTENCY_SQL,
          "SET SESSION show_gipk_in_create_table_and_information_schema=ON",
          ...queries.map(buildSampleSql),
        ],
        QUERY_TIMEOUT_MS,
      );
      this.tables = {
        withoutKey: parseSample(withoutKey),
        withCascade: parseSample(withCascade),
        linkedToCascade: parseSample(linkedToCascade),
      };
    } catch (error) {
      log("failed to list the tables that the group cannot write", { error: getErrorMessage(error) });
    } finally {
      this.isScanning = false;
      this.nextScanAt = now() + Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (now() - startedAt));
    }
  }
}
