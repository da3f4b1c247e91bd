/** Compares what `sqlFrom` has loaded from exports with the facts that they record about their source. */
import { quoteString } from "../../api/mysql/quote";
import { formatTableName, type TableName } from "../../api/mysql/tableName";
import { buildColumnChecksumQuery, parseExportComment } from "../../lib/sqlDump/exportComments";
import type { SqlPiece } from "../../lib/sqlDump/statements";
import type { SqlQueryFunction } from "../job/mysqld";
import { compareGeneratedColumns, describeDifferences, type TableDifference } from "./differences";

export class ExportReview {
  private database = "";
  private definer: string | undefined;
  /** What the current file has recorded. */
  private readonly checksums: { table: TableName; column: string; checksum: string }[] = [];
  private readonly collations: { database: string; collation: string }[] = [];
  private readonly reassignedObjects = new Set<string>();
  private readonly lostCollations: string[] = [];
  private readonly differences: TableDifference[] = [];

  /** @param owner the account that runs the files, as user@host */
  constructor(private readonly owner: string) {}

  startFile(database: string): void {
    this.database = database;
  }

  add(piece: SqlPiece): void {
    if (piece.kind === "comment") this.addComment(piece.text);
    if (piece.kind !== "statement") return;
    const { db: database = this.database, name = "" } = piece.target ?? {};
    if (piece.verb === "USE") this.database = database;
    if (this.definer !== undefined && this.definer !== this.owner)
      this.reassignedObjects.add(formatTableName({ database, name }));
    this.definer = undefined;
  }

  private addComment(text: string): void {
    const { database } = this;
    const {
      definer,
      database: source,
      collation,
      table: name = "",
      column = "",
      checksum,
    } = parseExportComment(text);
    this.definer = definer;
    if (source !== undefined && collation !== undefined) this.collations.push({ database, collation });
    if (checksum !== undefined) this.checksums.push({ table: { database, name }, column, checksum });
  }

  /** Runs after each file, because the next one may change the data. `query` must use one session. */
  async endFile(query: SqlQueryFunction): Promise<void> {
    await query("SET time_zone='+00:00', sql_mode=''");
    for (const { database, collation } of this.collations.splice(0)) {
      const others = await query(
        `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${quoteString(database)} AND default_collation_name <> ${quoteString(collation)}`,
      );
      if (others.length > 0) this.lostCollations.push(`${database} (was ${collation})`);
    }
    for (const { table, column, checksum } of this.checksums.splice(0)) {
      // The user may have edited the table out of the file.
      const [row] = await query(buildColumnChecksumQuery(table.database, table.name, [column])).catch(
        () => [],
      );
      if (row === undefined) this.differences.push({ kind: "unread", table });
      else
        this.differences.push(
          ...compareGeneratedColumns(table, { [column]: checksum }, { [column]: String(row["sums"]) }),
        );
    }
  }

  listWarnings(): string[] {
    const describe = (text: string, names: readonly string[]): string[] =>
      names.length === 0 ? [] : [`${text}: ${names.join(", ")}.`];
    return [
      ...describe(`These exported objects had another definer, and now belong to ${this.owner}`, [
        ...this.reassignedObjects,
      ]),
      ...describe(
        "These databases have another default collation than the exported ones, which can make stored programs fail. To keep it, create the cluster with spec.bootstrap.init.collation",
        this.lostCollations,
      ),
      ...describeDifferences(this.differences),
    ];
  }
}
