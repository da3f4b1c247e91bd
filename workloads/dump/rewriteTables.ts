/** Adapts the tables of a dump whose expressions depend on the session, while the dump is loaded (ADR 107). */
import type { TableName } from "../../api/mysql/tableName";
import { analyseExpressions, type TableElement, type TableExpressions } from "../../lib/sqlDump/expressions";
import {
  DEFAULT_ROW_SETTINGS,
  formatRowSettingsLine,
  parseRowSettingsLine,
  selectRowSettings,
  UTC,
  type RowSettings,
} from "../../lib/sqlDump/rowSettings";
import { BEFORE_ROWS, splitAtStatementEnds } from "./sections";
import { TimestampOffsetWriter } from "./timestampOffsets";

export interface TableWithExpressions extends TableName {
  readonly expressions: TableExpressions;
  /** The settings under which the rows are loaded. */
  settings: RowSettings;
}

export interface RewriteOptions {
  /** For a dump of release 0.5.0 or earlier, which names no settings of its own. */
  readonly assumedSettings?: RowSettings | undefined;
  /** Selects those results of `listRelaxedConstraints` that are created without being enforced. */
  readonly isRelaxed?: ((table: TableName, constraint: string) => boolean) | undefined;
}

export interface RelaxedConstraint extends TableElement {
  readonly relaxedText: string;
  /** The ALTER TABLE clause that restores the constraint. */
  readonly enforceClause: string;
}

export const listRelaxedConstraints = ({ sessionDependent }: TableExpressions): RelaxedConstraint[] =>
  sessionDependent.flatMap((element) => {
    const { kind, name, text } = element;
    if (kind === "check")
      return [
        { ...element, relaxedText: `${text} NOT ENFORCED`, enforceClause: `ALTER CHECK ${name} ENFORCED` },
      ];
    if (kind !== "unique") return [];
    const index = name === "`PRIMARY`" ? "`porpoise_primary`" : name;
    const relaxedText = text.replace(/^UNIQUE /, "").replace(/^PRIMARY KEY/, `KEY ${index}`);
    return [{ ...element, relaxedText, enforceClause: `DROP KEY ${index}, ADD ${text}` }];
  });

const AFTER_ROWS = "/*!40000 ALTER TABLE ";

const extractName = (pattern: RegExp, text: string): string | undefined =>
  pattern.exec(text)?.[1]?.replaceAll("``", "`");

export class TableRewriter {
  /** Complete once the dump has been read. */
  readonly tables: TableWithExpressions[] = [];
  private database = "";
  private table: TableWithExpressions | undefined;
  private addedSettings: RowSettings | undefined;
  private offsetWriter: TimestampOffsetWriter | undefined;
  private isInProgram = false;
  private isInRows = false;

  constructor(private readonly options: RewriteOptions) {}

  /** Adds no lines, so that the line number of an error still refers to the file. */
  async *rewrite(dump: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let isAtStatementStart = true;
    for await (const bytes of splitAtStatementEnds(dump)) {
      if (isAtStatementStart && bytes.toString("latin1", 0, AFTER_ROWS.length) === AFTER_ROWS)
        this.isInRows = false;
      isAtStatementStart = bytes.subarray(-2).toString("latin1") === ";\n";
      yield this.isInRows ? (this.offsetWriter?.rewrite(bytes) ?? bytes) : this.rewriteStatement(bytes);
    }
  }

  private rewriteStatement(bytes: Buffer): Buffer {
    const text = bytes.toString();
    for (const [, delimiter] of text.matchAll(/^DELIMITER (.+)$/gm)) this.isInProgram = delimiter !== ";";
    if (this.isInProgram) return bytes;
    const created = extractName(/^CREATE TABLE `(.+)` \(\n/, text);
    if (created !== undefined) return this.startTable(created, text) ?? bytes;
    this.database = extractName(/^USE `(.+)`;$/m, text) ?? this.database;
    this.isInRows = BEFORE_ROWS.test(text);
    if (this.table) this.table.settings = parseRowSettingsLine(text) ?? this.table.settings;
    if (text === "UNLOCK TABLES;\n") this.table = undefined;
    return this.addedSettings ? Buffer.from(addSettings(text, this.addedSettings) ?? bytes) : bytes;
  }

  /** @returns the definition, if it changes */
  private startTable(name: string, definition: string): Buffer | undefined {
    const { assumedSettings, isRelaxed } = this.options;
    const expressions = analyseExpressions(definition);
    this.addedSettings = assumedSettings && selectRowSettings(assumedSettings, expressions);
    const settings = this.addedSettings ?? DEFAULT_ROW_SETTINGS;
    this.offsetWriter =
      settings.timeZone === UTC ? undefined : new TimestampOffsetWriter(expressions.timestampFields);
    this.table = { database: this.database, name, expressions, settings };
    if (expressions.sessionDependent.length === 0) return undefined;
    this.tables.push(this.table);
    const constraints = listRelaxedConstraints(expressions).filter((one) =>
      isRelaxed?.({ database: this.database, name }, one.name),
    );
    if (constraints.length === 0) return undefined;
    return Buffer.from(
      constraints.reduce(
        (relaxed, { text, relaxedText }) => relaxed.replace(`\n  ${text}`, () => `\n  ${relaxedText}`),
        definition,
      ),
    );
  }
}

/** Puts the settings where lib/sqlDump/skeleton.ts does. @returns undefined for any other statement */
function addSettings(text: string, settings: RowSettings): string | undefined {
  if (text === "UNLOCK TABLES;\n")
    return `UNLOCK TABLES; ${String(formatRowSettingsLine(DEFAULT_ROW_SETTINGS))}`;
  const at = text.search(/^LOCK TABLES /m);
  return at < 0
    ? undefined
    : `${text.slice(0, at)}${String(formatRowSettingsLine(settings)).trim()} ${text.slice(at)}`;
}
