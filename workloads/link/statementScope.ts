/**
 * Decides which statements of an external server are replicated. MySQL's replication filter is not enough: it
 * acts only after a statement has been parsed, and it ignores statements that name no table. Pure.
 */
import { isExcludedObject } from "../../api/kinds/migrationExclusions";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { classifyStatement, type StatementTarget } from "../../api/mysql/statementTargets";
import type { MigrationDestination } from "../../api/wire/externalServer";

export type MigrationScope = Pick<MigrationDestination, "databases" | "exclude" | "lowerCaseTableNames">;
type ResolvedTarget = StatementTarget & { readonly db: string };

export type StatementDecision =
  /** `control` is a transaction control statement. `reject` moves data across the migration's boundary. */
  | { readonly action: "control" | "ignore" | "reject" }
  | { readonly action: "apply"; readonly sql: string; readonly object?: string };

export function isMigratedObject({ kind, db, name, table }: ResolvedTarget, scope: MigrationScope): boolean {
  const fold = (text: string): string => (scope.lowerCaseTableNames === "0" ? text : text.toLowerCase());
  if (isReservedDatabase(db) || scope.databases?.some((one) => fold(one) === fold(db)) === false)
    return false;
  if (kind === "DATABASE") return true;
  // RENAME TABLE also renames views.
  const isExcludedView = kind === "TABLE" && isExcludedObject({ kind: "VIEW", db, name }, scope);
  return !isExcludedView && !isExcludedObject({ kind, db, name, table }, scope);
}

const NON_ASCII = /[\u0080-\uffff]/;
const decodeName = (bytes: string): string => Buffer.from(bytes, "latin1").toString();

/** `sql` has one character per byte, because it is in the client's character set and must be preserved. */
export function decideStatement(
  sql: string,
  defaultDatabase: string,
  scope: MigrationScope,
): StatementDecision {
  const statement = classifyStatement(sql);
  if (statement.kind === "server") return { action: "ignore" };
  if (statement.kind === "transactionControl") return { action: "control" };
  if (!("items" in statement)) return { action: "apply", sql };
  const resolve = ({ kind, db, name, table }: StatementTarget): ResolvedTarget => ({
    kind,
    db: db === undefined ? defaultDatabase : decodeName(db),
    name: decodeName(name),
    table: table && decodeName(table),
  });
  const isMigrated = (target: StatementTarget): boolean => {
    // In another character set than UTF-8, this could be a listed database. MySQL's own filter then decides.
    const isAmbiguous = NON_ASCII.test(target.db ?? "") && NON_ASCII.test(String(scope.databases));
    return isMigratedObject(resolve(target), isAmbiguous ? { ...scope, databases: undefined } : scope);
  };
  const { items } = statement;
  const kept = items.filter(({ targets }) => targets.some(isMigrated));
  const [first] = kept.flatMap(({ targets }) => targets.map(resolve));
  if (first === undefined) return { action: "ignore" };
  if (!kept.every(({ targets }) => targets.every(isMigrated))) return { action: "reject" };
  const object = [first.db, first.name].filter(Boolean).join(".");
  if (kept.length === items.length) return { action: "apply", sql, object };
  const list = kept.map(({ start, end }) => sql.slice(start, end)).join(", ");
  return {
    action: "apply",
    sql: `${sql.slice(0, items[0]?.start)} ${list} ${sql.slice(items.at(-1)?.end)}`,
    object,
  };
}
