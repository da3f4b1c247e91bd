/**
 * A fake of the parts of ProxySQL's admin interface that the sidecar uses. Like ProxySQL, it speaks the MySQL
 * protocol, stores its tables in SQLite, and applies changes only when they are loaded to runtime.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PROXYSQL_ADMIN_LOGIN, PROXY_ADMIN_SOCKET } from "../../../api/wire/proxy";
import {
  startMysqlProtocolServer,
  type MysqlProtocolServer,
  type TextResultSet,
} from "../../../lib/mysqlProtocol/mysql2Server";

/** The tables and columns of ProxySQL 3.0 that Porpoise uses. */
const TABLES = `
  CREATE TABLE mysql_servers (
    hostgroup_id INT NOT NULL DEFAULT 0, hostname VARCHAR NOT NULL, port INT NOT NULL DEFAULT 3306,
    status VARCHAR NOT NULL DEFAULT 'ONLINE', max_connections INT NOT NULL DEFAULT 1000,
    use_ssl INT NOT NULL DEFAULT 0, comment VARCHAR NOT NULL DEFAULT '',
    PRIMARY KEY (hostgroup_id, hostname, port));
  CREATE TABLE mysql_users (
    username VARCHAR NOT NULL, password VARCHAR, use_ssl INT NOT NULL DEFAULT 0,
    default_hostgroup INT NOT NULL DEFAULT 0, attributes VARCHAR NOT NULL DEFAULT '',
    backend INT NOT NULL DEFAULT 1, PRIMARY KEY (username, backend));
  CREATE TABLE global_variables (variable_name VARCHAR PRIMARY KEY, variable_value VARCHAR NOT NULL);
  CREATE TABLE stats_mysql_global (Variable_Name VARCHAR PRIMARY KEY, Variable_Value VARCHAR NOT NULL);
  CREATE TABLE mysql_query_rules (rule_id INTEGER PRIMARY KEY, error_msg VARCHAR, comment VARCHAR);
  CREATE TABLE stats_mysql_query_rules (rule_id INTEGER PRIMARY KEY, hits INT NOT NULL);
  CREATE TABLE stats_mysql_connection_pool (hostgroup INT, ConnUsed INT);
  CREATE TABLE stats_mysql_processlist (SessionID INTEGER PRIMARY KEY, user VARCHAR);
  INSERT INTO mysql_query_rules (rule_id) VALUES (1);
  INSERT INTO stats_mysql_query_rules VALUES (1, 0);
  INSERT INTO global_variables VALUES ('mysql-auto_increment_delay_multiplex', '5');
  INSERT INTO global_variables VALUES ('mysql-default_query_timeout', '36000000');
  INSERT INTO stats_mysql_global VALUES ('Client_Connections_connected', '0');`;

type Row = Readonly<Record<string, unknown>>;

/** The node:sqlite API, which is missing from the type declarations of the oldest supported Node.js. */
interface SqliteDatabase {
  exec(sql: string): void;
  prepare(sql: string): { all(): readonly Row[] };
}
const { DatabaseSync } = process.getBuiltinModule("node:sqlite" as "node:fs") as unknown as {
  readonly DatabaseSync: new (file: string) => SqliteDatabase;
};

const LOAD = /^LOAD MYSQL (SERVERS|USERS) TO RUNTIME$/;

export class FakeProxysql {
  private readonly tables = new DatabaseSync(":memory:");
  private readonly server: MysqlProtocolServer;
  /** The tables as they were last loaded to runtime. */
  readonly runtime: { SERVERS: readonly Row[]; USERS: readonly Row[] } = { SERVERS: [], USERS: [] };
  /** The other LOAD, SAVE, PROXYSQL and KILL commands received. */
  readonly adminCommands: string[] = [];

  constructor(run: string) {
    this.tables.exec(TABLES);
    writeFileSync(join(run, PROXYSQL_ADMIN_LOGIN.passwordFile), "generated");
    rmSync(join(run, PROXY_ADMIN_SOCKET), { force: true });
    this.server = startMysqlProtocolServer([join(run, PROXY_ADMIN_SOCKET)], {
      version: "8.0.11",
      reply: (statement) => this.reply(statement),
    });
  }

  sql(statement: string): readonly Row[] {
    return this.tables.prepare(statement).all();
  }

  /** Simulates the process exiting. */
  simulateExit = (): Promise<void> => this.server.close();

  private reply(statement: string): TextResultSet {
    const [, loaded] = LOAD.exec(statement) ?? [];
    if (loaded === "SERVERS" || loaded === "USERS") {
      this.runtime[loaded] = this.sql(`SELECT * FROM mysql_${loaded.toLowerCase()} ORDER BY 1, 2`);
      return undefined;
    }
    if (statement === "LOAD MYSQL QUERY RULES TO RUNTIME")
      this.sql("UPDATE stats_mysql_query_rules SET hits=0");
    if (/^(LOAD|SAVE|PROXYSQL|KILL) /.test(statement)) {
      this.adminCommands.push(statement);
      return undefined;
    }
    // Like ProxySQL, this runs only the first of several statements and still reports success.
    const rows = this.sql(statement);
    if (!/^SELECT/i.test(statement)) return undefined;
    const columnNames = Object.keys(rows[0] ?? { none: "" });
    return { columnNames, rows: rows.map((row) => columnNames.map((name) => String(row[name]))) };
  }
}
