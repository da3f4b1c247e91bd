/** A connection to ProxySQL's admin interface. It does not reconnect. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { ADMIN, ORDERS } from "../../api/wire/proxy";

/** ProxySQL normally responds within a few milliseconds. */
const LIMIT_MS = 2_000;

export type Row = Readonly<Record<string, unknown>>;

export class Admin {
  private constructor(
    private readonly connection: Connection,
    /** Resolves when ProxySQL exits or the connection fails. */
    readonly gone: Promise<void>,
  ) {}

  /** @throws Error if ProxySQL does not respond. */
  static async connect(run: string): Promise<Admin> {
    const connection = await createConnection({
      socketPath: join(run, ORDERS),
      user: ADMIN.user,
      password: await readFile(join(run, ADMIN.passwordFile), "utf8"),
      connectTimeout: LIMIT_MS,
    });
    const gone = new Promise<void>((resolve) => {
      connection.on("error", () => resolve());
      connection.on("end", () => resolve());
    });
    return new Admin(connection, gone);
  }

  /**
   * Sends one statement at a time. Given two in one packet, ProxySQL runs only the first and reports success.
   */
  async tell(statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.connection.query({ sql, timeout: LIMIT_MS });
  }

  async ask(sql: string): Promise<readonly Row[]> {
    const [rows] = await this.connection.query<RowDataPacket[]>({ sql, timeout: LIMIT_MS });
    return rows;
  }

  close(): void {
    this.connection.destroy();
  }
}
