/** Selects a table's rows in a form that reloads bit for bit, and that is the same on the source and the copy. */
import { quoteIdentifier } from "../../api/mysql/quote";
import { markOffsetColumns, type DumpedColumn } from "../../lib/sqlDump/literals";
import type { RowSettings } from "../../lib/sqlDump/rowSettings";
import { selectField, selectInsertedFields, type FieldFormat } from "../dump/rowFields";
import { buildInsertSyntax, LOAD_DATA_SYNTAX, type RowSyntax } from "../dump/rowEncoding";
import type { GeneratedFields } from "../dump/tableChecksum";
import { quoteObjectName, type ExternalTableDefinition } from "./schema";

export type CopiedTable = Pick<
  ExternalTableDefinition,
  "db" | "name" | "columns" | "storedColumns" | "definition"
>;

export interface RowLayout {
  readonly selectSql: string;
  /** The LOAD DATA statement for a batch. If it is undefined, a batch is a whole INSERT, which is slower. */
  readonly loadDataSql: string | undefined;
  readonly syntax: RowSyntax;
  readonly formats: readonly FieldFormat[];
  readonly uncheckedFields: number;
  /** The columns that are copied as text, and a query for whether that changes any document in each of them. */
  readonly documents: { readonly names: readonly string[]; readonly isChangedSql: string } | undefined;
  /** These fields are compared, but not loaded. */
  readonly generatedFields: GeneratedFields;
  readonly settings: RowSettings | undefined;
}

/** @param isLegacySource whether the source is MySQL 5.7 or MariaDB, which print JSON documents differently */
export function buildRowLayout(
  table: CopiedTable,
  isLegacySource: boolean,
  settings?: RowSettings,
): RowLayout {
  const isUnchecked = ({ type }: DumpedColumn): boolean => isLegacySource && type === "json";
  const unchecked = table.columns.filter(isUnchecked);
  const columns = markOffsetColumns([...new Set([...unchecked, ...table.columns])], settings);
  const stored = table.storedColumns?.filter((column) => !isUnchecked(column)) ?? [];
  const fields = selectInsertedFields(columns, isLegacySource);
  const names = columns.map((column) => quoteIdentifier(column.name)).join(",");
  const name = quoteObjectName(table);
  const hasLiterals = fields.some(({ format }) => format === "literal");
  const selected = [...fields, ...stored.map((column) => selectField(column, isLegacySource))];
  return {
    selectSql: `SELECT ${selected.map(({ expression }) => expression).join(",")} FROM ${name}`,
    loadDataSql: hasLiterals
      ? undefined
      : `LOAD DATA LOCAL INFILE 'rows' INTO TABLE ${name} CHARACTER SET binary (${names})`,
    syntax: hasLiterals ? buildInsertSyntax(`INSERT INTO ${name} (${names}) VALUES`) : LOAD_DATA_SYNTAX,
    formats: fields.map(({ format }) => format),
    uncheckedFields: unchecked.length,
    documents:
      unchecked.length === 0
        ? undefined
        : {
            names: unchecked.map((column) => quoteIdentifier(column.name)),
            isChangedSql: `SELECT ${unchecked.map(selectIsChangedByText).join(",")} FROM ${name}`,
          },
    generatedFields: { firstField: fields.length, names: stored.map((column) => column.name) },
    settings,
  };
}

/** A date or binary value becomes a string. A DECIMAL may still compare as equal, but loses its trailing zeros. */
function selectIsChangedByText({ name }: DumpedColumn, at: number): string {
  const column = quoteIdentifier(name);
  const print = (document: string): string => `CAST(${document} AS CHAR CHARACTER SET utf8mb4)`;
  const copy = `CAST(${print(column)} AS JSON)`;
  return `MAX(${column} <> ${copy} OR LENGTH(${print(column)}) <> LENGTH(${print(copy)})) c${at}`;
}
