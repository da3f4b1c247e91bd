/** SQL sessions on an instance of a loopback cluster. */
import type { Connection } from "mysql2/promise";
import { TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../process/cluster";
import { queryOnNewConnection } from "../process/query";
import { waitUntil } from "../waits";
import { getAgentLogin } from "../process/podSetup";

export function queryAsRoot(
  { directory }: LoopbackInstance,
  statement: string,
): Promise<Record<string, unknown>[]> {
  const { username: user, password } = TEST_MYSQL_ACCOUNTS.root;
  return queryOnNewConnection({ ...getAgentLogin(directory), user, password }, statement);
}

/** Runs the statements in one session of the agent's account. */
export const runAsAgent = async (
  instance: LoopbackInstance,
  ...statements: readonly string[]
): Promise<void> => runAndClose(await instance.connectAsAgent(), statements);

/** Runs the statements in one session of the application's account. */
export const runAsApplication = async (
  instance: LoopbackInstance,
  ...statements: readonly string[]
): Promise<void> => runAndClose(await instance.connect(), statements);

/** The first primary creates the application's account shortly after it becomes writable. */
export const waitForApplicationAccount = (primary: LoopbackInstance): Promise<void> =>
  waitUntil("the application's account", () => runAsApplication(primary).then(() => true));

/** Closes the connection even if a statement fails. */
export async function runAndClose(connection: Connection, statements: readonly string[]): Promise<void> {
  try {
    for (const statement of statements) await connection.query(statement);
  } finally {
    connection.destroy();
  }
}
