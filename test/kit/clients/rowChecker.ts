/** Finds lost, unexpected and divergent rows (I1, I10). Pure. */
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";

/** What one server holds. Omit a property from all snapshots to skip its comparison. */
export interface RowSnapshot {
  readonly instance: string;
  /** The keys of the writers' rows. */
  readonly rows: ReadonlySet<string>;
  readonly executedGtids?: string;
  /** The transactions in the relay log. */
  readonly receivedGtids?: string;
  /** The CHECKSUM TABLE result of each table. */
  readonly checksums?: Readonly<Record<string, string>>;
}

export interface WrittenRowKeys {
  /** These rows must exist. */
  readonly acknowledged: readonly string[];
  /** These rows may exist. If the list is given, any row that is in neither list is unexpected. */
  readonly unknown?: readonly string[];
}

/** A difference from the reference server. */
export type Divergence =
  | { readonly kind: "errantGtids" | "missingGtids" | "receivedErrantGtids" }
  /** The checksum of a missing table is "none". */
  | { readonly kind: "checksum"; readonly table: string; readonly actual: string; readonly expected: string };

export interface RowFindings {
  readonly lost: readonly string[];
  readonly unexpected: readonly string[];
  readonly divergences: readonly Divergence[];
}

/** Compares a server with the writers' record and, if one is given, with a reference such as the primary. */
export function checkRows(
  snapshot: RowSnapshot,
  { acknowledged, unknown }: WrittenRowKeys,
  reference?: RowSnapshot,
): RowFindings {
  const allowed = unknown && new Set([...acknowledged, ...unknown]);
  return {
    lost: acknowledged.filter((row) => !snapshot.rows.has(row)),
    unexpected: allowed ? [...snapshot.rows].filter((row) => !allowed.has(row)) : [],
    divergences: reference && reference !== snapshot ? findDivergences(snapshot, reference) : [],
  };
}

function findDivergences(snapshot: RowSnapshot, reference: RowSnapshot): Divergence[] {
  const contains = (all = "", part = ""): boolean => containsGtidSet(parseGtidSet(all), parseGtidSet(part));
  const found: Divergence[] = [];
  if (!contains(reference.executedGtids, snapshot.executedGtids)) found.push({ kind: "errantGtids" });
  if (!contains(snapshot.executedGtids, reference.executedGtids)) found.push({ kind: "missingGtids" });
  if (!contains(reference.executedGtids, snapshot.receivedGtids)) found.push({ kind: "receivedErrantGtids" });
  for (const table of Object.keys({ ...reference.checksums, ...snapshot.checksums })) {
    const actual = snapshot.checksums?.[table] ?? "none";
    const expected = reference.checksums?.[table] ?? "none";
    if (actual !== expected) found.push({ kind: "checksum", table, actual, expected });
  }
  return found;
}
