/** Runs a single SQL statement on a new connection. */
import { createConnection, type ConnectionOptions } from "mysql2/promise";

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
