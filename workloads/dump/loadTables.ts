/** Loads the tables of a dump, even if a constraint rejects rows that another session could write (ADR 107). */
import { Readable } from "node:stream";
import { quoteQualifiedName } from "../../api/mysql/quote";
import { formatTableName, type TableName } from "../../api/mysql/tableName";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { isIndexElement } from "../../lib/sqlDump/expressions";
import { buildRowSettingsStatement, isFixedOffset, type RowSettings } from "../../lib/sqlDump/rowSettings";
import type { TableDifference } from "./differences";
import { listRelaxedConstraints, TableRewriter, type TableWithExpressions } from "./rewriteTables";

export interface TableLoad {
  /** May be called up to three times. A dump drops each table before it creates it. */
  read(): AsyncIterable<Buffer>;
  /** @throws StatementRejectedError */
  load(statements: AsyncIterable<Buffer>): Promise<void>;
  /** The defaults of the server that receives the tables. */
  readonly serverSettings: RowSettings;
  /** Set for a dump of release 0.5.0 or earlier, which is then loaded under the server's settings. */
  readonly lacksSettings?: boolean;
}

/** A duplicate entry, or a violated check. */
export const CONSTRAINT_ERRORS: ReadonlySet<number | undefined> = new Set([1062, 3819]);

export const isConstraintError = (error: unknown): boolean =>
  error instanceof StatementRejectedError && CONSTRAINT_ERRORS.has(error.errorNumber);

export async function loadTables(request: TableLoad): Promise<TableDifference[]> {
  const assumedSettings = request.lacksSettings === true ? request.serverSettings : undefined;
  const strict = new TableRewriter({ assumedSettings });
  try {
    await request.load(strict.rewrite(request.read()));
    return strict.tables.flatMap((table) => findZoneDifferences(table, request));
  } catch (error) {
    if (!isConstraintError(error) || strict.tables.length === 0) throw error;
  }
  return loadWithoutViolatedConstraints(request, assumedSettings);
}

async function loadWithoutViolatedConstraints(
  request: TableLoad,
  assumedSettings: RowSettings | undefined,
): Promise<TableDifference[]> {
  const relaxed = new TableRewriter({ assumedSettings, isRelaxed: () => true });
  await request.load(relaxed.rewrite(request.read()));
  const violated = new Map<string, readonly string[]>();
  const differences = relaxed.tables.flatMap((table) => findZoneDifferences(table, request));
  let needsReload = false;
  for (const table of relaxed.tables) {
    const names = await enforceConstraints(table, request);
    violated.set(formatTableName(table), names);
    if (names.length > 0) differences.push({ kind: "constraints", table, names });
    // ALTER TABLE copies a TIMESTAMP as a local time, which moves the values in a repeated hour.
    needsReload ||=
      names.length < listRelaxedConstraints(table.expressions).length &&
      !isFixedOffset(table.settings.timeZone);
  }
  const isRelaxed = (table: TableName, name: string): boolean =>
    violated.get(formatTableName(table))?.includes(name) === true;
  if (needsReload)
    await request.load(new TableRewriter({ assumedSettings, isRelaxed }).rewrite(request.read()));
  return differences;
}

/** @returns the constraints that the rows violate */
async function enforceConstraints(table: TableWithExpressions, request: TableLoad): Promise<string[]> {
  const violated: string[] = [];
  const alter = `${buildRowSettingsStatement(table.settings)}, foreign_key_checks=0;\nALTER TABLE ${quoteQualifiedName(table.database, table.name)}`;
  for (const { name, enforceClause } of listRelaxedConstraints(table.expressions))
    await request
      .load(Readable.from([Buffer.from(`${alter} ${enforceClause};\n`)]))
      .catch((error: unknown) => {
        if (!isConstraintError(error)) throw error;
        violated.push(name);
      });
  return violated;
}

function findZoneDifferences(table: TableWithExpressions, request: TableLoad): TableDifference[] {
  const { sessionDependent, zoneDependent } = table.expressions;
  if (request.lacksSettings === true)
    return [{ kind: "assumedSettings", table, names: sessionDependent.map(({ name }) => name) }];
  const names = zoneDependent
    .filter((element) => isIndexElement(element) || element.kind === "check")
    .map(({ name }) => name);
  const isSameZone = table.settings.timeZone === request.serverSettings.timeZone;
  return isSameZone || names.length === 0 ? [] : [{ kind: "timeZone", table, names }];
}
