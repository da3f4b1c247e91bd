/** Writes directly to a replica, bypassing replication and super_read_only. */
import { createConnection } from "mysql2/promise";
import type { LoopbackInstance } from "../process/cluster";
import { getAgentLogin } from "../process/podSetup";

/** With `isLogged`, the statement becomes an errant transaction. */
export async function writeDirectlyToReplica(
  instance: Pick<LoopbackInstance, "directory"> | undefined,
  statement: string,
  { isLogged = false } = {},
): Promise<void> {
  const connection = await createConnection(getAgentLogin(instance?.directory ?? ""));
  const all = [
    `SET sql_log_bin=${Number(isLogged)}`,
    "SET GLOBAL super_read_only=OFF",
    statement,
    "SET GLOBAL super_read_only=ON",
  ];
  for (const one of all) await connection.query(one);
  connection.destroy();
}
