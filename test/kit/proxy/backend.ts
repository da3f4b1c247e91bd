/** Identifies the member that a proxy routes a connection to. */
import { createConnection, type Connection } from "mysql2/promise";
import { TEST_MYSQL_ACCOUNTS, type LoopbackCluster } from "../process/cluster";
import type { ClientEndpoint } from "../clients/reconnectingWriters";

const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;

export const connectToEndpoint = (endpoint: ClientEndpoint): Promise<Connection> =>
  createConnection({ ...endpoint, user, password, database, connectTimeout: 15_000 });

/** The member that this connection's next statement goes to. */
export async function identifyConnectedMember(
  cluster: LoopbackCluster,
  connection: Connection,
): Promise<string> {
  const [rows] = await connection.query("SELECT @@server_uuid AS id");
  const id = String((rows as { id: string }[])[0]?.id);
  const all = await Promise.all(cluster.instances.map((one) => one.status()));
  return all.find(({ serverUuid }) => serverUuid === id)?.name ?? id;
}

/** Returns the member that a new connection is routed to. */
export async function identifyRoutedMember(
  cluster: LoopbackCluster,
  endpoint: ClientEndpoint,
): Promise<string> {
  const connection = await connectToEndpoint(endpoint);
  try {
    return await identifyConnectedMember(cluster, connection);
  } finally {
    connection.destroy();
  }
}
