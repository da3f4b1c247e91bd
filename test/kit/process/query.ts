/** Opens MySQL connections and runs single statements. */
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";

/** If the connection is lost later, its next statement fails instead of the process. */
export async function openConnection(options: ConnectionOptions): Promise<Connection> {
  const connection = await createConnection(options);
  connection.on("error", () => undefined);
  return connection;
}

/** Returns the result rows, or throws the server's error. */
export async function queryOnNewConnection(
  options: ConnectionOptions,
  statement: string,
): Promise<Record<string, unknown>[]> {
  const connection = await createConnection(options);
  try {
    const [rows] = await connection.query(statement);
    return Array.isArray(rows) ? (rows as Record<string, unknown>[]) : [];
  } finally {
    connection.destroy();
  }
}
