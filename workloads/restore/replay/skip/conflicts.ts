/**
 * Finds later transactions that conflict with skipped ones (ADR 0108). MySQL's applier finds a row by its key
 * and writes the logged columns by position, so it applies such transactions without an error.
 */
import { readQueryDatabase } from "../../../../api/mysql/events";
import { hasGtid, type GtidSet } from "../../../../api/mysql/gtid";
import type { TableName } from "../../../../api/mysql/tableName";
import { INTERNAL_DATABASE } from "../../../../lib/binlogSearch/changes";
import { decodeQueryEvent } from "../../../../lib/binlogSearch/statements";
import type { RowEvent, TransactionVisitor } from "../../../../lib/binlogSearch/visit";
import type { Cascade, ReplayedSchema, TableKey } from "./schema";
import { listStatementEffects, type StatementEffect } from "./statementEffects";

/** If both lists are empty, everything is restored. */
export interface RestoredScope {
  readonly databases?: readonly string[];
  readonly tables?: readonly TableName[];
}

export interface SkipCheckOptions {
  readonly skippedGtids: GtidSet;
  readonly scope: RestoredScope;
  /** The server sets lower_case_table_names. */
  readonly ignoresCase: boolean;
  readonly maxKeyBytes: number;
}

export type ConflictCause = "sameRow" | "otherColumns";
export type UncheckedCause = "noKey" | "keyChanged" | "memory" | "statement" | "cascade" | "replaced";

export interface SkipFinding<Cause> {
  readonly table: TableName;
  readonly cause: Cause;
  readonly skippedGtid: string;
  /** The first later transaction to which the finding applies. */
  readonly gtid: string;
}

/** A table that a skipped transaction changed. */
interface TrackedTable {
  table: TableName;
  /** The first skipped transaction that changed the table. */
  readonly skippedGtid: string;
  /** The keys of the changed rows, with the skipped transaction that changed each. */
  readonly rows: Map<string, string>;
  key?: TableKey;
  /** The table has been altered since `key` was read. */
  isKeyStale?: boolean;
  /** The skipped transaction after which logged rows have other columns than the restored table. */
  redefinedBy?: string;
  /** Why `rows` may lack some keys. It matters only if the table is written to later. */
  incomplete?: UncheckedCause;
  conflict?: Omit<SkipFinding<ConflictCause>, "table">;
  unchecked?: Omit<SkipFinding<UncheckedCause>, "table">;
}

interface Transaction {
  readonly gtid: string;
  readonly isSkipped: boolean;
  readonly schema: ReplayedSchema;
  /** The cascades that have been followed, because foreign keys can form a cycle. */
  followedCascades?: Set<string>;
}

/** An allowance for a string's header and its entry in a Map. */
const KEY_OVERHEAD_BYTES = 80;

export class SkipConflictDetector {
  /** The number of statements that have changed a table's definition and were not skipped. */
  schemaVersion = 0;
  /** Tables outside the scope are tracked too, because they can be renamed into it. */
  private readonly tables = new Map<string, TrackedTable>();
  /** The skipped DROP DATABASE of each database. */
  private readonly droppedDatabases = new Map<string, string>();
  /** The first skipped statement whose tables are unknown. */
  private unknownGtid: string | undefined;
  private keyBytes = 0;

  constructor(private readonly options: SkipCheckOptions) {}

  /** Call this for each transaction in log order. `schema` describes the tables just before the transaction. */
  visit(gtid: string, schema: ReplayedSchema): TransactionVisitor {
    const transaction = { gtid, isSkipped: hasGtid(this.options.skippedGtids, gtid), schema };
    return {
      onQuery: (event) => {
        const { sql } = decodeQueryEvent(event) ?? {};
        for (const effect of sql === undefined ? [] : listStatementEffects(sql, readQueryDatabase(event)))
          if (transaction.isSkipped) this.recordStatement(effect, gtid);
          else this.checkStatement(effect, gtid);
      },
      onRows: (event) =>
        transaction.isSkipped ? this.recordRows(event, transaction) : this.checkRows(event, transaction),
    };
  }

  listConflicts(): SkipFinding<ConflictCause>[] {
    return this.listRestored().flatMap(({ table, conflict }) => (conflict ? { table, ...conflict } : []));
  }

  listUnchecked(): SkipFinding<UncheckedCause>[] {
    return this.listRestored().flatMap(({ table, conflict, unchecked }) =>
      unchecked && !conflict ? { table, ...unchecked } : [],
    );
  }

  private recordStatement(effect: StatementEffect, gtid: string): void {
    switch (effect.kind) {
      case "unknown":
        return void (this.unknownGtid ??= gtid);
      case "dropDatabase":
        return void this.droppedDatabases.set(this.foldCase(effect.database), gtid);
      case "write":
        return void (this.track(effect.table, gtid).incomplete ??= "statement");
      // A later row can only collide with a key that a TRUNCATE would have removed, and MySQL rejects that.
      case "truncate":
      case "alter":
        return;
      default:
        for (const table of effect.kind === "rename" ? [effect.table, effect.to] : [effect.table])
          this.track(table, gtid).redefinedBy ??= gtid;
    }
  }

  private checkStatement(effect: StatementEffect, gtid: string): void {
    if (effect.kind === "unknown")
      return this.tables.forEach((tracked) => markUnchecked(tracked, "statement", gtid));
    if (effect.kind === "write") {
      const tracked = this.find(effect.table);
      return tracked && markUnchecked(tracked, "statement", gtid);
    }
    this.schemaVersion += 1;
    if (effect.kind === "dropDatabase") return this.dropDatabase(this.foldCase(effect.database));
    if (effect.kind === "rename") return this.rename(effect.table, effect.to, gtid);
    if (effect.kind === "copy") this.copyColumns(effect.source, effect.table);
    const tracked = this.find(effect.table);
    if (!tracked) return;
    tracked.isKeyStale = true;
    if (effect.kind === "drop") this.empty(tracked);
    if (effect.kind === "truncate") this.empty(tracked).redefinedBy = tracked.redefinedBy;
  }

  private copyColumns(source: TableName, copy: TableName): void {
    const redefinedBy = this.find(source)?.redefinedBy;
    if (redefinedBy !== undefined) this.track(copy, redefinedBy).redefinedBy ??= redefinedBy;
  }

  private dropDatabase(database: string): void {
    this.droppedDatabases.delete(database);
    for (const tracked of this.tables.values())
      if (this.foldCase(tracked.table.database) === database) this.empty(tracked);
  }

  /** An online schema change renames a copy into place, and that copy has the skipped transaction's values. */
  private rename(from: TableName, to: TableName, gtid: string): void {
    const [moved, replaced] = [this.find(from), this.find(to)];
    if (!moved) return replaced && markUnchecked(replaced, "replaced", gtid);
    this.tables.set(this.identify(from), createTrackedTable(from, moved.skippedGtid));
    this.tables.set(this.identify(to), Object.assign(moved, { table: to }));
  }

  /** The name stays tracked, so that a table that takes its place is noticed. */
  private empty(tracked: TrackedTable): TrackedTable {
    this.releaseKeys(tracked);
    const emptied = createTrackedTable(tracked.table, tracked.skippedGtid);
    this.tables.set(this.identify(tracked.table), emptied);
    return emptied;
  }

  private async recordRows(event: RowEvent, transaction: Transaction): Promise<void> {
    const { gtid, schema } = transaction;
    const tracked = this.find(event.table) ?? this.track(event.table, gtid);
    if (event.mayHideCascades)
      await this.recordCascades(
        { table: event.table, kind: event.kind === "delete" ? "delete" : "update" },
        transaction,
      );
    if (tracked.redefinedBy !== undefined) return;
    await this.readKeys(tracked, event, schema, (key) => {
      if (tracked.incomplete === "memory" || tracked.rows.has(key)) return;
      if (this.reserveKeyBytes(tracked, key.length + KEY_OVERHEAD_BYTES)) tracked.rows.set(key, gtid);
      else tracked.incomplete = "memory";
    });
  }

  private async recordCascades({ table, kind }: Cascade, transaction: Transaction): Promise<void> {
    const followed = (transaction.followedCascades ??= new Set());
    if (followed.has(kind + this.identify(table))) return;
    followed.add(kind + this.identify(table));
    for (const cascade of await transaction.schema.listCascades(table, kind)) {
      this.track(cascade.table, transaction.gtid).incomplete ??= "cascade";
      await this.recordCascades(cascade, transaction);
    }
  }

  private async checkRows(event: RowEvent, { gtid, schema }: Transaction): Promise<void> {
    const tracked = this.find(event.table);
    if (!tracked || tracked.conflict) return;
    if (tracked.redefinedBy !== undefined)
      tracked.conflict = { cause: "otherColumns", skippedGtid: tracked.redefinedBy, gtid };
    else if (tracked.rows.size > 0)
      await this.readKeys(tracked, event, schema, (key) => {
        const skippedGtid = tracked.rows.get(key);
        if (skippedGtid !== undefined) tracked.conflict ??= { cause: "sameRow", skippedGtid, gtid };
      });
    if (tracked.incomplete) markUnchecked(tracked, tracked.incomplete, gtid);
  }

  private async readKeys(
    tracked: TrackedTable,
    { table, window, end }: RowEvent,
    schema: ReplayedSchema,
    onKey: (key: string) => void,
  ): Promise<void> {
    if (!tracked.key || tracked.isKeyStale) {
      const key = await schema.readKey(table);
      if (key.format !== tracked.key?.format) this.releaseKeys(tracked, "keyChanged");
      [tracked.key, tracked.isKeyStale] = [key, false];
    }
    const { positions } = tracked.key;
    const markKeyless = (): void => void (tracked.incomplete ??= "noKey");
    if (positions.length === 0 || !table.rows) return markKeyless();
    await table.rows.count(window, end, {
      positions,
      onKey: (key) => (key === undefined ? markKeyless() : onKey(key)),
    });
  }

  /** A restored table takes the memory of those that are not restored. */
  private reserveKeyBytes({ table }: TrackedTable, bytes: number): boolean {
    const fits = (): boolean => this.keyBytes + bytes <= this.options.maxKeyBytes;
    if (!fits() && this.isRestored(table))
      for (const other of this.tables.values())
        if (!this.isRestored(other.table)) this.releaseKeys(other, "memory");
    if (!fits()) return false;
    this.keyBytes += bytes;
    return true;
  }

  private releaseKeys(tracked: TrackedTable, cause?: UncheckedCause): void {
    if (tracked.rows.size > 0) tracked.incomplete ??= cause;
    for (const key of tracked.rows.keys()) this.keyBytes -= key.length + KEY_OVERHEAD_BYTES;
    tracked.rows.clear();
  }

  /** Returns undefined unless a skipped transaction may have changed the table. */
  private find(table: TableName): TrackedTable | undefined {
    const droppedBy = this.droppedDatabases.get(this.foldCase(table.database));
    if (droppedBy !== undefined) this.track(table, droppedBy).redefinedBy ??= droppedBy;
    if (this.unknownGtid !== undefined) this.track(table, this.unknownGtid).incomplete ??= "statement";
    return this.tables.get(this.identify(table));
  }

  private track(table: TableName, skippedGtid: string): TrackedTable {
    const tracked = this.tables.get(this.identify(table)) ?? createTrackedTable(table, skippedGtid);
    this.tables.set(this.identify(table), tracked);
    return tracked;
  }

  private listRestored(): TrackedTable[] {
    return [...this.tables.values()].filter(({ table }) => this.isRestored(table));
  }

  private isRestored(table: TableName): boolean {
    const { databases = [], tables = [] } = this.options.scope;
    if (databases.length + tables.length === 0) return table.database !== INTERNAL_DATABASE;
    return (
      databases.some((one) => this.foldCase(one) === this.foldCase(table.database)) ||
      tables.some((one) => this.identify(one) === this.identify(table))
    );
  }

  private identify(table: TableName): string {
    return this.foldCase(`${table.database}\0${table.name}`);
  }

  private foldCase(name: string): string {
    return this.options.ignoresCase ? name.toLowerCase() : name;
  }
}

const createTrackedTable = ({ database, name }: TableName, skippedGtid: string): TrackedTable => ({
  table: { database, name },
  skippedGtid,
  rows: new Map(),
});

function markUnchecked(tracked: TrackedTable, cause: UncheckedCause, gtid: string): void {
  tracked.unchecked ??= { cause, skippedGtid: tracked.skippedGtid, gtid };
}
