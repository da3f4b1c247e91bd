/** SQL sessions on an instance of a loopback cluster. */
import { join } from "node:path";
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../process/cluster";

/** Returns the options for a login over the instance's socket. The account defaults to the agent's. */
export const getSocketLogin = (
  { directory }: LoopbackInstance,
  { username: user, password } = TEST_MYSQL_ACCOUNTS.system,
): ConnectionOptions => ({ socketPath: join(directory, "run/mysqld.sock"), user, password });

export const connectAsSystem = (
  instance: LoopbackInstance,
  options: ConnectionOptions = {},
): Promise<Connection> => createConnection({ ...getSocketLogin(instance), ...options });

/** Runs the statements in one session of the agent's account. */
export const runAsSystem = async (
  instance: LoopbackInstance,
  ...statements: readonly string[]
): Promise<void> => runAndClose(await connectAsSystem(instance), statements);

/** Runs the statements in one session of the application's account. */
export const runAsApplication = async (
  instance: LoopbackInstance,
  ...statements: readonly string[]
): Promise<void> => runAndClose(await instance.connect(), statements);

/** Closes the connection even if a statement fails. */
export async function runAndClose(connection: Connection, statements: readonly string[]): Promise<void> {
  try {
    for (const statement of statements) await connection.query(statement);
  } finally {
    connection.destroy();
  }
}
