/** Identifies the member that a proxy routes a connection to. */
import { createConnection, type Connection } from "mysql2/promise";
import { ACCOUNTS, type Cluster } from "../../testkit/process/cluster";
import type { Door } from "./knocking";

const { username: user, password, database } = ACCOUNTS.app;

export const connected = (door: Door): Promise<Connection> =>
  createConnection({ ...door, user, password, database, connectTimeout: 15_000 });

/** The member that this connection's next statement goes to. */
export async function memberBehind(cluster: Cluster, connection: Connection): Promise<string> {
  const [rows] = await connection.query("SELECT @@server_uuid AS id");
  const id = String((rows as { id: string }[])[0]?.id);
  const all = await Promise.all(cluster.instances.map((one) => one.status()));
  return all.find(({ serverUuid }) => serverUuid === id)?.name ?? id;
}

/** Returns the member that a new connection is routed to. */
export async function whoAnswers(cluster: Cluster, door: Door): Promise<string> {
  const connection = await connected(door);
  try {
    return await memberBehind(cluster, connection);
  } finally {
    connection.destroy();
  }
}
