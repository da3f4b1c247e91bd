/** Applies a filter to the changes of one transaction, and adds them up. Pure. */
import type {
  ChangeKind,
  FoundTransaction,
  TransactionChange,
  TransactionFilter,
} from "../../api/wire/transactionSearch";
import type { LoggedStatement } from "./statements";

/** The agents write to this database regularly. */
export const INTERNAL_DATABASE = "porpoise";

/** Names are compared without case, because a statement may use any case with lower_case_table_names. */
const isSameName = (one: string, other = ""): boolean => one.toLowerCase() === other.toLowerCase();

/** Dropping a database changes each of its tables. */
export function matchesTableFilter(
  { tables }: TransactionFilter,
  { database, table, effect }: Omit<TransactionChange, "kind">,
): boolean {
  if (tables.length === 0) return database !== INTERNAL_DATABASE;
  return tables.some(
    (selected) =>
      isSameName(selected.database, database) &&
      (table === undefined ? effect === "dropped" : isSameName(selected.name, table)),
  );
}

export const matchesKindFilter = ({ kinds }: TransactionFilter, kind: ChangeKind): boolean =>
  kinds.length === 0 || kinds.includes(kind);

export const matchesTimeFilter = (
  { sinceMicros = -Infinity, untilMicros = Infinity }: TransactionFilter,
  micros: number,
): boolean => sinceMicros <= micros && micros <= untilMicros;

export class TransactionChanges {
  private readonly changes = new Map<string, TransactionChange>();
  private statement: string | undefined;
  private rows = 0;
  private hasMatch = false;

  constructor(private readonly filter: TransactionFilter) {}

  /** @param rows undefined if the filter excludes the change */
  addRows(kind: ChangeKind, database: string, table: string, rows: number | undefined): void {
    const key = `${kind}\0${database}\0${table}`;
    if (rows === undefined) return void this.changes.set(key, { kind, database, table, excluded: true });
    this.changes.set(key, { kind, database, table, rows: rows + (this.changes.get(key)?.rows ?? 0) });
    this.rows += rows;
    this.hasMatch = true;
  }

  addStatement({ changes, text }: LoggedStatement): void {
    this.statement ??= text;
    for (const change of changes) {
      const key = `${change.kind}\0${change.database}\0${change.table}`;
      const isMatch = matchesKindFilter(this.filter, change.kind) && matchesTableFilter(this.filter, change);
      // When two tables swap names, the first mention shows that the table existed before.
      if (!this.changes.has(key)) this.changes.set(key, isMatch ? change : { ...change, excluded: true });
      this.hasMatch ||= isMatch;
    }
  }

  /** Returns undefined if the transaction does not match. */
  summarise(): Pick<FoundTransaction, "rows" | "changes" | "statement"> | undefined {
    if (!this.hasMatch || this.rows < this.filter.minRows) return undefined;
    return { rows: this.rows, changes: [...this.changes.values()], statement: this.statement };
  }
}
