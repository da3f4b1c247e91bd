/** Writes directly to a replica, bypassing replication and super_read_only. */
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../process/cluster";

/** With `isLogged`, the statement becomes an errant transaction. */
export async function writeDirectlyToReplica(
  instance: Pick<LoopbackInstance, "directory"> | undefined,
  statement: string,
  { isLogged = false } = {},
): Promise<void> {
  const { username: user, password } = TEST_MYSQL_ACCOUNTS.system;
  const socketPath = join(instance?.directory ?? "", "run/mysqld.sock");
  const connection = await createConnection({ socketPath, user, password });
  const all = [
    `SET sql_log_bin=${Number(isLogged)}`,
    "SET GLOBAL super_read_only=OFF",
    statement,
    "SET GLOBAL super_read_only=ON",
  ];
  for (const one of all) await connection.query(one);
  connection.destroy();
}
