/** A connection to ProxySQL's admin interface. It does not reconnect. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { PROXYSQL_ADMIN_LOGIN, PROXY_ADMIN_SOCKET } from "../../../api/wire/proxy";

/** ProxySQL normally responds within a few milliseconds. */
const TIMEOUT_MS = 2_000;

export type ProxysqlRow = Readonly<Record<string, unknown>>;

export class ProxysqlAdminConnection {
  private constructor(
    private readonly connection: Connection,
    /** Resolves when ProxySQL exits or the connection fails. */
    readonly disconnected: Promise<void>,
  ) {}

  /** @throws Error if ProxySQL does not respond. */
  static async connect(runDirectory: string): Promise<ProxysqlAdminConnection> {
    const connection = await createConnection({
      socketPath: join(runDirectory, PROXY_ADMIN_SOCKET),
      user: PROXYSQL_ADMIN_LOGIN.user,
      password: await readFile(join(runDirectory, PROXYSQL_ADMIN_LOGIN.passwordFile), "utf8"),
      connectTimeout: TIMEOUT_MS,
    });
    const disconnected = new Promise<void>((resolve) => {
      connection.on("error", () => resolve());
      connection.on("end", () => resolve());
    });
    return new ProxysqlAdminConnection(connection, disconnected);
  }

  /**
   * Sends one statement at a time. Given two in one packet, ProxySQL runs only the first and reports success.
   */
  async execute(statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.connection.query({ sql, timeout: TIMEOUT_MS });
  }

  async query(sql: string): Promise<readonly ProxysqlRow[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({ sql, timeout: TIMEOUT_MS });
    return rows;
  }

  close(): void {
    this.connection.destroy();
  }
}
