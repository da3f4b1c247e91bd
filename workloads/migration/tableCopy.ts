/** Copies one table range by range, and verifies the copy. */
import { Readable } from "node:stream";
import type { Connection, ResultSetHeader, RowDataPacket } from "mysql2/promise";
import { getErrorMessage } from "../../utils/errorMessage";
import { formatCount } from "../../utils/formatCount";
import { omitDuplicateValue } from "../../lib/sqlDump/sqlErrorHints";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { analyseExpressions } from "../../lib/sqlDump/expressions";
import {
  buildRowSettingsStatement,
  DEFAULT_ROW_SETTINGS,
  type RowSettings,
} from "../../lib/sqlDump/rowSettings";
import { compareGeneratedColumns, type TableDifference } from "../dump/differences";
import type { InsertSession } from "../dump/insertSession";
import { CONSTRAINT_ERRORS, isConstraintError } from "../dump/loadTables";
import { listRelaxedConstraints } from "../dump/rewriteTables";
import type { SessionPool } from "../dump/sessionPool";
import type { JobProgressTracker } from "../job/progress";
import { visitRows } from "../../lib/mysqlProtocol/mysql2Client";
import { buildRangeClauses, findRangeEnd, type KeyBoundary, type TableCopyPlan } from "./keyRanges";
import { TableChecksum } from "../dump/tableChecksum";
import { streamRowBatches } from "../dump/rowBatches";
import { RowBatchBuilder, type RowBatch } from "../dump/rowEncoding";
import type { RowLayout } from "./rows";
import { quoteObjectName } from "./schema";
import { RELEASE_METADATA_LOCKS } from "./snapshot";

export interface CopyWorker {
  /** A session in the source's snapshot. */
  readonly source: Connection;
  /** Sessions on the Job's own mysqld. */
  readonly inserter: InsertSession;
  readonly target: Connection;
}

export interface CopyReporter {
  readonly progress: Pick<JobProgressTracker, "addBytes" | "describeStep" | "warn">;
  log(text: string): void;
}

export class TableCopy {
  private readonly name: string;
  private readonly sourceChecksum: TableChecksum;
  private copyChecksum: TableChecksum;
  private readonly changedDocumentColumns = new Set<string>();
  private rangeCount = 0;
  private copiedRanges = 0;
  private hasAllRanges = false;

  constructor(
    private readonly plan: TableCopyPlan,
    private readonly layout: RowLayout,
    private readonly reporter: CopyReporter,
    /** Receives the generated and JSON columns that differ, which the user can accept. */
    private readonly differences: TableDifference[],
  ) {
    this.name = quoteObjectName(plan.table);
    this.sourceChecksum = new TableChecksum(layout.uncheckedFields, layout.generatedFields);
    this.copyChecksum = new TableChecksum(layout.uncheckedFields, layout.generatedFields);
  }

  /** Resolves when the last range has started. The worker that finishes last verifies the table. */
  async start(pool: SessionPool<CopyWorker>): Promise<void> {
    const fail = (cause: unknown): never => {
      throw new Error(`failed to copy ${this.name}: ${this.explain(cause)}`, { cause });
    };
    let after: KeyBoundary | undefined;
    while (!this.hasAllRanges) {
      // The same worker then copies the range, and releases the metadata lock that this query takes.
      const { source } = await pool.borrow();
      const through = await findRangeEnd(source, this.plan, after).catch(fail);
      const range = buildRangeClauses(this.plan, after, through);
      this.rangeCount += 1;
      this.hasAllRanges = through === undefined;
      await pool.start((worker) => this.copyRange(worker, range).catch(fail));
      after = through;
    }
  }

  /** Unlike a restore, a migration cannot relax a constraint, because the source's later DDL may refer to it. */
  private explain(error: unknown): string {
    const constraints = listRelaxedConstraints(analyseExpressions(this.plan.table.definition.toString()));
    if (!isConstraintError(error) || constraints.length === 0) return getErrorMessage(error);
    const { timeZone } = this.layout.settings ?? DEFAULT_ROW_SETTINGS;
    return `a check or unique key rejects rows in time zone ${timeZone}, probably because they were written under another zone or other settings. Exclude the table, or drop these constraints on the source: ${constraints.map(({ name }) => name).join(", ")}`;
  }

  private async copyRange(worker: CopyWorker, range: string): Promise<void> {
    const { source, inserter, target } = worker;
    const { selectSql, loadDataSql, syntax, formats, settings } = this.layout;
    if (settings) await applySettings(worker, settings);
    const builder = new RowBatchBuilder(syntax, formats);
    for await (const batch of streamRowBatches(source, selectSql + range, builder, this.sourceChecksum)) {
      await (loadDataSql === undefined
        ? inserter.execute(batch.bytes)
        : loadBatch(target, loadDataSql, batch));
      this.reporter.progress.addBytes(batch.bytes.length);
    }
    if (settings) await applySettings(worker, DEFAULT_ROW_SETTINGS);
    await this.compareDocuments(source, range);
    await Promise.all([source.query(RELEASE_METADATA_LOCKS), this.readBack(target, range)]);
    this.copiedRanges += 1;
    if (this.hasAllRanges && this.copiedRanges === this.rangeCount) await this.verify(worker);
  }

  private async compareDocuments(source: Connection, range: string): Promise<void> {
    const { documents } = this.layout;
    if (documents === undefined) return;
    const [[row = {}]] = await source.query<RowDataPacket[]>(documents.isChangedSql + range);
    for (const [at, isChanged] of Object.values(row).entries())
      if (Number(isChanged) === 1) this.changedDocumentColumns.add(documents.names[at] ?? "");
  }

  private readBack(target: Connection, range: string): Promise<void> {
    return visitRows(target, this.layout.selectSql + range, (row) => this.copyChecksum.add(row));
  }

  private async verify({ source, target }: CopyWorker): Promise<void> {
    const expected = String(this.sourceChecksum);
    if (this.rangeCount > 1) await this.assertRangesComplete(source);
    if (this.rangeCount > 1 && String(this.copyChecksum) !== expected) {
      // If the two servers sort the key differently, a range holds different rows on each of them.
      this.copyChecksum = new TableChecksum(this.layout.uncheckedFields, this.layout.generatedFields);
      await this.readBack(target, "");
    }
    if (String(this.copyChecksum) !== expected)
      throw new Error(
        `the copy differs from the source: the source has ${expected}, but the copy has ${String(this.copyChecksum)}. Look for values that are invalid for their column's type or character set`,
      );
    const { db: database, name } = this.plan.table;
    this.differences.push(
      ...compareGeneratedColumns(
        { database, name },
        this.sourceChecksum.generatedDigests,
        this.copyChecksum.generatedDigests,
      ),
    );
    const names = [...this.changedDocumentColumns];
    if (names.length > 0) this.differences.push({ kind: "documents", table: { database, name }, names });
    this.reporter.log(
      `copied and verified ${this.name} in ${formatCount(this.rangeCount, "range")}: ${expected} on both sides`,
    );
  }

  /** The checksums would agree if both servers left the same row out of all ranges. */
  private async assertRangesComplete(source: Connection): Promise<void> {
    // For COUNT(*), MySQL 8 scans the whole table with several threads instead of using the smallest index.
    const [[row]] = await source.query<RowDataPacket[]>(`SELECT SUM(1) total FROM ${this.name}`);
    await source.query(RELEASE_METADATA_LOCKS);
    const total = Number(row?.["total"]);
    if (total !== this.sourceChecksum.rows)
      throw new Error(
        `the table has ${formatCount(total, "row")}, but its primary key returned ${this.sourceChecksum.rows}. Run on the source: CHECK TABLE ${this.name}`,
      );
  }
}

async function applySettings({ inserter, target }: CopyWorker, settings: RowSettings): Promise<void> {
  const statement = buildRowSettingsStatement(settings);
  await Promise.all([inserter.execute(Buffer.from(statement)), target.query(statement)]);
}

/** LOAD DATA LOCAL skips a row that violates a constraint, and reports that only as a warning. */
async function loadBatch(target: Connection, sql: string, { bytes, rows }: RowBatch): Promise<void> {
  const [result] = await target.query<ResultSetHeader>({
    sql,
    infileStreamFactory: () => Readable.from([bytes]),
  });
  if (result.affectedRows === rows) return;
  const [warnings] = await target.query<RowDataPacket[]>("SHOW WARNINGS");
  const onePerCode = new Map(
    warnings.map((warning) => [Number(warning["Code"]), omitDuplicateValue(String(warning["Message"]))]),
  );
  throw new StatementRejectedError(
    `MySQL rejected ${formatCount(rows - result.affectedRows, "row")}: ${[...onePerCode.values()].join("; ")}`,
    undefined,
    [...onePerCode.keys()].find((code) => CONSTRAINT_ERRORS.has(code)),
  );
}
