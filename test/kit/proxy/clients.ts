/** Keeps clients connected to every port of a proxy and tracks which members they reach. */
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { EXTRA_PROXY_PORTS, PROXY_PORTS } from "../../../api/wire/proxy";
import { TEST_MYSQL_ACCOUNTS } from "../process/cluster";
import { ReconnectingWriters } from "../clients/reconnectingWriters";

export type ProxyPortName = "write" | "read" | "split" | "announced";

export const listProxyPortNames = (type: keyof typeof EXTRA_PROXY_PORTS): readonly ProxyPortName[] => [
  ...(["write", "read"] as const),
  ...EXTRA_PROXY_PORTS[type],
];

const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
/** Longer than a proxy queues its clients, and longer than it takes to detect a lost member. */
const RESPONSE_TIMEOUT_MS = 20_000;
/** More concurrent logins would only make each one slower. */
const MAX_CONCURRENT_LOGINS = 20;

/** Connects as the application. On port 3308 the proxy needs the password, which is sent only over TLS. */
export async function connectToProxyPort(host: string, portName: ProxyPortName): Promise<Connection> {
  const endpoint = { host, port: PROXY_PORTS[portName] };
  const connection = await createConnection({
    user,
    password,
    database,
    connectTimeout: RESPONSE_TIMEOUT_MS,
    ...(portName === "announced"
      ? { stream: await ReconnectingWriters.openProxyProtocolSocket(endpoint) }
      : endpoint),
    ...(portName === "split" && { ssl: { rejectUnauthorized: false } }),
  });
  connection.on("error", () => undefined);
  return connection;
}

export interface BackendIdentity {
  /** The server UUID. */
  readonly uuid: string;
  /**
   * True if the server is online and read-only. A demoted primary goes offline before it becomes read-only.
   */
  readonly isReplica: boolean;
}

const SELECT_IDENTITY =
  "SELECT @@server_uuid uuid, @@global.super_read_only AND NOT @@global.offline_mode replica";

/** Identifies the server behind a connection, or on port 3308 its write target. Throws if none responds. */
export async function queryBackendIdentity(
  connection: Connection,
  portName: ProxyPortName,
): Promise<BackendIdentity> {
  const query = (sql: string) => connection.query<RowDataPacket[]>({ sql, timeout: RESPONSE_TIMEOUT_MS });
  if (portName === "split") await query("START TRANSACTION");
  const [[row]] = await query(SELECT_IDENTITY);
  if (portName === "split") await query("COMMIT");
  return { uuid: String(row?.["uuid"]), isReplica: Number(row?.["replica"]) === 1 };
}

/** One port's connection counts by server UUID, CONNECTION_CLOSED or CONNECTION_HUNG. */
export type ConnectionsByBackend = Readonly<Record<string, number>>;
export type ConnectionsByProxyPort = Readonly<Partial<Record<ProxyPortName, ConnectionsByBackend>>>;
export const [CONNECTION_CLOSED, CONNECTION_HUNG] = ["cut", "hang"];

/** Describes hung connections and writers that are not on the primary. Readers may be on any server. */
export function findMisroutedConnections(counts: ConnectionsByProxyPort, primary: string): string[] {
  return Object.entries(counts).flatMap(([portName, count]) =>
    Object.entries(count).flatMap(([where, n]) => {
      const description = `${n} connections of port ${PROXY_PORTS[portName as ProxyPortName]}`;
      if (where === CONNECTION_HUNG) return [`${description} are still open but get no response`];
      const isCorrect = where === CONNECTION_CLOSED || where === primary || portName === "read";
      return isCorrect ? [] : [`${description} are on ${where}, and the primary is ${primary}`];
    }),
  );
}

export class ProxyClientPool {
  /** The errors of the connections that failed during the last count. */
  readonly errors = new Set<string>();
  private readonly connectionsByPort: ReadonlyMap<ProxyPortName, Set<Connection>>;

  /** `size` is the number of connections per port. */
  constructor(
    private readonly host: string,
    portNames: readonly ProxyPortName[],
    private readonly size: number,
  ) {
    this.connectionsByPort = new Map(portNames.map((portName) => [portName, new Set()]));
  }

  /** Replaces closed connections, without retrying. Throws if a login fails. */
  async fill(): Promise<void> {
    for (const [portName, all] of this.connectionsByPort)
      while (all.size < this.size) {
        const length = Math.min(MAX_CONCURRENT_LOGINS, this.size - all.size);
        await Promise.all(
          Array.from({ length }, async () => all.add(await connectToProxyPort(this.host, portName))),
        );
      }
  }

  /** Queries every connection and discards those that fail. */
  async countConnections(): Promise<ConnectionsByProxyPort> {
    this.errors.clear();
    const counts: Partial<Record<ProxyPortName, ConnectionsByBackend>> = {};
    for (const [portName, all] of this.connectionsByPort) {
      const locations = await Promise.all(
        [...all].map((connection) => this.locateConnection(connection, portName)),
      );
      const count: Record<string, number> = {};
      for (const endpoint of locations) count[endpoint] = (count[endpoint] ?? 0) + 1;
      counts[portName] = count;
    }
    return counts;
  }

  close(): void {
    for (const all of this.connectionsByPort.values()) for (const connection of all) connection.destroy();
  }

  private async locateConnection(connection: Connection, portName: ProxyPortName): Promise<string> {
    try {
      return (await queryBackendIdentity(connection, portName)).uuid;
    } catch (error) {
      this.errors.add(`${portName}: ${String(error)}`);
      connection.destroy();
      this.connectionsByPort.get(portName)?.delete(connection);
      return (error as { code?: string }).code === "PROTOCOL_SEQUENCE_TIMEOUT"
        ? CONNECTION_HUNG
        : CONNECTION_CLOSED;
    }
  }
}
