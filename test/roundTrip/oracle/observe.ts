/** Reads the facts about databases and accounts with plain SQL. The oracle imports nothing from the product. */
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { CATALOGUE_QUERIES, SEPARATE_COLUMNS, type CatalogueQuery } from "./catalogue";
import type { Fact } from "./facts";
import { buildIndexQuery, buildValueExpression, quoteName, type CatalogueRow } from "./tableQueries";

export interface ObservationScope {
  readonly databases: readonly string[];
  readonly accounts?: readonly string[];
}

/** Starts the value of a fact whose query MySQL rejected. */
export const QUERY_FAILED = "query failed:";

/** All other settings stay at the server's defaults, so that the oracle sees what an application sees. */
const SESSION_SETUP =
  "SET NAMES utf8mb4, information_schema_stats_expiry = 0, lock_wait_timeout = 30, optimizer_switch = 'use_invisible_indexes=on'";

export async function observeServer(login: ConnectionOptions, scope: ObservationScope): Promise<Fact[]> {
  const connection = await createConnection({
    ...login,
    database: "information_schema",
    disableEval: true,
    typeCast: (field) => field.string("utf8"),
  });
  connection.on("error", () => undefined);
  try {
    await connection.query(SESSION_SETUP);
    return await new Observer(connection).observe(scope);
  } finally {
    connection.destroy();
  }
}

/**
 * Hides the name of the object's own database, so that a renamed copy equals the original unless it still refers to
 * it. Also hides whether a table is encrypted, which is a property of the cluster, and the character set of an
 * ASCII word in an expression, which ALTER TABLE changes to that of the column.
 */
const normaliseDefinition = (text: string | null, database: string): string =>
  String(text)
    .replaceAll(quoteName(database), database)
    .replaceAll(database, "<database>")
    .replace(/ ?ENCRYPTION='[YN]'/, "")
    .replace(/_\w+(\\'(?:\\\\0|\w)*\\')/g, (_, word: string) => word.replaceAll("\\\\0", ""))
    .trim();

function describeDefinition({ view, kind, key, ignored }: CatalogueQuery, row: CatalogueRow): Fact[] {
  const [database = "", name = "", ...parts] = key.map((column) => row[column] ?? "");
  const subject = { database, name, part: [view.replace(/ .*/, ""), ...parts].join(" ").trim() };
  const facts: Fact[] = [];
  const attributes: string[] = [];
  // A TIMESTAMP's default is shown in the time zone of the last DDL statement, so it is read with the values instead.
  const compared = row["DATA_TYPE"] === "timestamp" ? { ...row, COLUMN_DEFAULT: null } : row;
  for (const [column, value] of Object.entries(compared)) {
    const separateKind = SEPARATE_COLUMNS[column];
    // Under ANSI_QUOTES, the last DDL statement leaves other quotes around the same column names.
    const text = column === "PARTITION_EXPRESSION" ? String(value).replaceAll('"', "`") : value;
    if (separateKind)
      facts.push({ ...subject, part: parts.join(" "), kind: separateKind, value: String(value) });
    else if (!ignored?.test(column)) attributes.push(`${column}=${normaliseDefinition(text, database)}`);
  }
  return [...facts, { ...subject, kind, value: attributes.join(" ") }];
}

const formatRows = (rows: readonly (readonly unknown[])[]): string =>
  rows
    .map((row) => row.map(String).join("="))
    .sort()
    .join(" ");

class Observer {
  private readonly facts: Fact[] = [];
  private readonly catalogue: Record<string, readonly CatalogueRow[]> = {};

  constructor(private readonly connection: Connection) {}

  async observe({ databases, accounts = [] }: ObservationScope): Promise<Fact[]> {
    for (const query of CATALOGUE_QUERIES) {
      const sql = `SELECT * FROM ${query.view} WHERE ${query.key[0]} IN (?)`;
      const rows = (await this.connection.query(sql, [databases]))[0] as CatalogueRow[];
      this.catalogue[query.view] = rows;
      this.facts.push(...rows.flatMap((row) => describeDefinition(query, row)));
    }
    for (const table of this.catalogue["TABLES"] ?? []) await this.observeTable(table);
    for (const routine of this.catalogue["ROUTINES"] ?? []) await this.callRoutine(routine);
    for (const account of accounts) await this.observeAccount(account);
    return this.facts;
  }

  private async readRows(sql: string): Promise<unknown[][]> {
    const [result] = await this.connection.query({ sql, rowsAsArray: true });
    return (sql.startsWith("CALL") ? (result as unknown[])[0] : result) as unknown[][];
  }

  private async record(subject: Omit<Fact, "value">, sql: string, firstColumn = 0): Promise<void> {
    const value = await this.readRows(sql).then(
      (rows) => formatRows(rows.map((row) => row.slice(firstColumn))),
      (error: Error) => `${QUERY_FAILED} ${error.message}`,
    );
    this.facts.push({ ...subject, value });
  }

  private async observeTable(row: CatalogueRow): Promise<void> {
    const [database, name] = [String(row["TABLE_SCHEMA"]), String(row["TABLE_NAME"])];
    const subject = { database, name, part: "" };
    const table = `${quoteName(database)}.${quoteName(name)}`;
    if (row["TABLE_TYPE"] === "VIEW")
      return this.record({ ...subject, kind: "result" }, `SELECT * FROM ${table}`);
    const selectOwn = (view: string): CatalogueRow[] =>
      (this.catalogue[view] ?? []).filter(
        (one) => one["TABLE_NAME"] === name && one["TABLE_SCHEMA"] === database,
      );
    const columns = selectOwn("COLUMNS");
    const rows = await this.readRows(
      `SELECT id, ${columns.map(buildValueExpression).join(", ")} FROM ${table} USE INDEX ()`,
    );
    for (const [at, column] of columns.entries())
      this.facts.push({
        ...subject,
        kind: column["GENERATION_EXPRESSION"] ? "generated values" : "values",
        part: String(column["COLUMN_NAME"]),
        value: formatRows(rows.map((values) => [values[0], values[at + 1]])),
      });
    for (const index of selectOwn("STATISTICS").filter((one) => one["SEQ_IN_INDEX"] === "1")) {
      const column = columns.find((one) => one["COLUMN_NAME"] === index["COLUMN_NAME"]);
      const kind = index["INDEX_TYPE"] === "FULLTEXT" ? "full-text index" : "index";
      await this.record(
        { ...subject, kind, part: String(index["INDEX_NAME"]) },
        buildIndexQuery(table, index, column),
      );
    }
    await this.record({ ...subject, kind: "integrity" }, `CHECK TABLE ${table}`, 2);
    // The next ID is the counter, rounded up to the increment. The counter is right only once the table is open.
    if (columns.some((column) => column["EXTRA"]?.includes("auto_increment")))
      await this.record(
        { ...subject, kind: "counter" },
        `SELECT (COALESCE(auto_increment, 1) + step - 2) DIV step * step + 1 FROM (SELECT @@auto_increment_increment step) settings,
          TABLES WHERE table_schema = '${database}' AND table_name = '${name}'`,
      );
  }

  private callRoutine(row: CatalogueRow): Promise<void> {
    const [database, name] = [String(row["ROUTINE_SCHEMA"]), String(row["ROUTINE_NAME"])];
    const verb = row["ROUTINE_TYPE"] === "FUNCTION" ? "SELECT" : "CALL";
    return this.record(
      { database, name, kind: "result", part: "" },
      `${verb} ${quoteName(database)}.${quoteName(name)}()`,
    );
  }

  private async observeAccount(name: string): Promise<void> {
    const fromUser = `FROM mysql.user WHERE user = '${name}'`;
    const queries = {
      privileges: `SHOW GRANTS FOR ${name}`,
      // With partial_revokes, the wildcards in database names lose their meaning.
      wildcards: `SELECT db, @@partial_revokes FROM mysql.db WHERE user = '${name}' AND LOCATE('%', db)`,
      "default roles": `SELECT default_role_user FROM mysql.default_roles WHERE user = '${name}'`,
      password: `SELECT plugin, HEX(authentication_string) ${fromUser}`,
      "secondary password": `SELECT HEX(user_attributes->>'$.additional_password') ${fromUser}`,
      // A new cluster locks copied accounts until they are reviewed, and marks those that were not locked before.
      "lock state": `SELECT IF(user_attributes->'$.metadata.porpoise_copied' IS NULL, account_locked, 'N') ${fromUser}`,
      options: `SELECT ssl_type, max_user_connections, password_expired, password_lifetime, user_attributes->'$.Password_locking' ${fromUser}`,
    };
    for (const [part, sql] of Object.entries(queries))
      await this.record({ database: "", name, kind: "account", part }, sql);
  }
}
