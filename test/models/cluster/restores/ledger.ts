/**
 * The oracle for the data. It knows which writes were acknowledged, what the administrator requested and what each
 * restore has reported. It shares no code with the product.
 */
import { Violation } from "../rules";
import { addWrite, selectTables, TABLES, type Rows } from "./data";

export type Effect = "restored" | "reverted" | "unchanged";

/** What a MySQLRestore says about the data. If it cannot reach MySQL, it says where the outcome is recorded. */
export type Report = Effect | "toBeLookedUp";

interface Restore {
  readonly name: string;
  readonly tables: readonly string[];
  /** The name of a backup, the number of the last write to restore, or the earliest write that may be the last. */
  readonly source: string | number | { readonly atLeast: number };
  effect: Effect;
  report: Report;
  /** The rows that the restore replaced. */
  replaced?: Rows;
  isRevertRequested?: boolean;
  /** The last write before the restore was cancelled or ended. Later writes are out of its reach. */
  lastWriteInReach?: number;
}

const areEqual = (a: Rows, b: Rows): boolean =>
  TABLES.every((table) => String(a[table] ?? []) === String(b[table] ?? []));

export class Ledger {
  lastWrite = 0;
  readonly servedClusterIds = new Set<string | undefined>();
  private expected: Rows = {};
  private rowsBySource = new Map<string | number, Rows>();
  private readonly restores = new Map<string, Restore>();

  /** Copies a ledger that has no restores yet. */
  copy(): Ledger {
    const copy = new Ledger();
    copy.lastWrite = this.lastWrite;
    copy.expected = this.expected;
    copy.rowsBySource = new Map(this.rowsBySource);
    return copy;
  }

  get effects(): Effect[] {
    return [...this.restores.values()].map(({ effect }) => effect);
  }

  /** Returns the number of the write. */
  acknowledgeWrite(): number {
    this.expected = addWrite(this.expected, ++this.lastWrite);
    this.rowsBySource.set(this.lastWrite, this.expected);
    return this.lastWrite;
  }

  recordBackup(name: string, rows: Rows): void {
    this.rowsBySource.set(name, rows);
  }

  /** The administrator has deleted all volumes, and creates the cluster from this backup. */
  recordBootstrap(backup: string): void {
    this.expected = this.rowsBySource.get(backup)!;
  }

  recordRestore(name: string, tables: readonly string[], source: Restore["source"]): void {
    this.restores.set(name, { name, tables, source, effect: "unchanged", report: "unchanged" });
  }

  wasRestored(name: string): boolean {
    return this.restores.get(name)?.effect !== "unchanged";
  }

  recordRepetition(name: string, earlier: string): void {
    const { tables, source } = this.restores.get(earlier)!;
    this.recordRestore(name, tables, source);
  }

  recordRevertRequest(name: string): void {
    this.restores.get(name)!.isRevertRequested = true;
  }

  recordReport(name: string, report: Report): void {
    this.restores.get(name)!.report = report;
  }

  /** The administrator has deleted the only volume with the data of a committed swap, before anything served it. */
  recordLossOfSwappedData(): void {
    const last = [...this.restores.values()].findLast(({ effect, report }) => effect !== report);
    if (last) last.report = "toBeLookedUp";
  }

  recordEnd(name: string): void {
    this.restores.get(name)!.lastWriteInReach ??= this.lastWrite;
  }

  holdsAllWrites(rows: Rows): boolean {
    return areEqual(rows, this.expected);
  }

  private listAllowedRows(source: Restore["source"]): Rows[] {
    const isAllowed = (key: string | number): boolean =>
      typeof source === "object" ? typeof key === "number" && key >= source.atLeast : key === source;
    return [...this.rowsBySource].filter(([key]) => isAllowed(key)).map(([, rows]) => rows);
  }

  /** Finds the restore whose swap or revert would turn the expected rows into these. */
  private findCause(rows: Rows): Restore | undefined {
    return [...this.restores.values()].find((restore) => {
      const { effect, source, tables, replaced, isRevertRequested, lastWriteInReach = Infinity } = restore;
      const reverted = effect === "restored" && isRevertRequested && replaced ? [replaced] : [];
      const outcomes = effect === "unchanged" ? this.listAllowedRows(source) : reverted;
      return (
        this.lastWrite <= lastWriteInReach &&
        outcomes.some((next) => areEqual(rows, { ...this.expected, ...selectTables(next, tables) }))
      );
    });
  }

  /** A primary must serve exactly the acknowledged writes, unless a restore or revert has just replaced them. */
  checkPrimary(instance: string, rows: Rows): void {
    if (this.holdsAllWrites(rows)) return;
    const restore = this.findCause(rows);
    if (!restore) {
      const missing = TABLES.map(
        (table) =>
          `${table} lacks [${this.expected[table]?.filter((write) => !rows[table]?.includes(write))}]`,
      );
      throw new Violation("acknowledged writes disappeared", `on ${instance}, ${missing.join(", ")}`);
    }
    restore.effect = restore.effect === "unchanged" ? "restored" : "reverted";
    restore.replaced = this.expected;
    this.expected = rows;
  }

  /** The writes must also be on some volume while there is no primary. */
  checkCopies(copies: readonly Rows[]): void {
    if (!copies.some((rows) => this.holdsAllWrites(rows) || this.findCause(rows)))
      throw new Violation("acknowledged writes disappeared", "no volume holds them all");
  }

  /** Once everything has finished, the last report of each restore must be true. */
  checkReports(): void {
    for (const { name, tables, effect, report } of this.restores.values())
      if (tables.length > 0 && report !== "toBeLookedUp" && effect !== report)
        throw new Violation(
          "a restore misreports its effect",
          `${name} left the data ${effect}, but reported it as ${report}`,
        );
  }
}
