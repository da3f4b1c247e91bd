/** Local changes to a mysqld that is closed to clients. */
import type { MysqldServer } from "../server";
import type { MysqlSession } from "./session";

/**
 * Runs `work` with super_read_only and the binary log off. `work` must stop when its connection is lost,
 * because the next connection would write to the binary log. @throws the server's error
 */
export async function withBinlogDisabled<T>(
  server: MysqldServer,
  work: (session: MysqlSession) => Promise<T>,
): Promise<T> {
  const session = server.session("control");
  try {
    await session.batch(["SET GLOBAL super_read_only=OFF", "SET SESSION sql_log_bin=0"]);
    return await work(session);
  } finally {
    await session.batch(["ROLLBACK", "SET SESSION sql_log_bin=1", "SET GLOBAL super_read_only=ON"]);
  }
}

/** Runs the statements without the binary log, and stops at the first error. @throws the server's error */
export const runUnloggedOnFencedServer = (
  server: MysqldServer,
  statements: readonly string[],
): Promise<void> =>
  withBinlogDisabled(server, async (session) => {
    for (const statement of statements) await session.query(statement);
  });
