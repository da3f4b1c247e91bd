/**
 * Clients that keep reconnecting to each endpoint of a cluster. Each connection records which pod it reached,
 * and inserts a row if the endpoint is for writes. The program reads its settings from the first line of
 * stdin and prints its statistics when stdin closes.
 */
import { once } from "node:events";
import { createInterface } from "node:readline";
import { createConnection } from "mysql2/promise";
import { sleep } from "../../kit/waits";

export interface ClientEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** True if the endpoint must route to the primary. */
  readonly isWritable: boolean;
}

export interface ReconnectingClientSettings {
  readonly endpoints: readonly ClientEndpoint[];
  readonly user: string;
  readonly password: string;
  readonly database: string;
  readonly ca: string;
}

export interface EndpointStatistics {
  /** The number of connections that logged in and ran a query. */
  connections: number;
  rowsWritten: number;
  /** Connection counts by pod. */
  readonly connectionsByPod: Record<string, number>;
  /** The time and pod of each write that reached a read-only member. */
  readonly misroutedWrites: string[];
  /** Error counts by code. */
  readonly errorsByCode: Record<string, number>;
}

const READ_ONLY_ERRORS = [
  "ER_OPTION_PREVENTS_STATEMENT",
  "ER_READ_ONLY_MODE",
  "ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION",
];
const PAUSE_MS = 20;

async function probeEndpoint(
  endpoint: ClientEndpoint,
  settings: ReconnectingClientSettings,
  statistics: EndpointStatistics,
): Promise<void> {
  const { user, password, database, ca } = settings;
  const { host, port, name } = endpoint;
  const account = { user, password, database, ssl: { ca }, connectTimeout: 2_000 };
  const connection = await createConnection({ host, port, ...account });
  connection.on("error", () => undefined);
  const query = async (sql: string) => (await connection.query({ sql, timeout: 5_000 }))[0];
  try {
    const [{ pod }] = (await query("SELECT @@hostname pod")) as [{ pod: string }];
    statistics.connections += 1;
    statistics.connectionsByPod[pod] = (statistics.connectionsByPod[pod] ?? 0) + 1;
    if (!endpoint.isWritable) return;
    await query(`INSERT INTO doors (door, pod) VALUES ('${name}', @@hostname)`).catch(
      (error: { code?: string }) => {
        if (READ_ONLY_ERRORS.includes(error.code ?? ""))
          statistics.misroutedWrites.push(`${new Date().toISOString()} ${pod}`);
        throw error;
      },
    );
    statistics.rowsWritten += 1;
  } finally {
    connection.destroy();
  }
}

async function main(): Promise<void> {
  const input = createInterface({ input: process.stdin });
  const [line] = (await once(input, "line")) as [string];
  const settings = JSON.parse(line) as ReconnectingClientSettings;
  let isOver = false;
  const over = once(input, "close").then(() => (isOver = true));
  const all = settings.endpoints.map(async (endpoint): Promise<[string, EndpointStatistics]> => {
    const statistics: EndpointStatistics = {
      connections: 0,
      rowsWritten: 0,
      connectionsByPod: {},
      misroutedWrites: [],
      errorsByCode: {},
    };
    while (!isOver) {
      await probeEndpoint(endpoint, settings, statistics).catch((error: { code?: string }) => {
        const code = error.code ?? String(error);
        statistics.errorsByCode[code] = (statistics.errorsByCode[code] ?? 0) + 1;
      });
      await sleep(PAUSE_MS);
    }
    return [endpoint.name, statistics];
  });
  await over;
  process.stdout.write(`${JSON.stringify(Object.fromEntries(await Promise.all(all)))}\n`);
  process.exit(0);
}

if (require.main === module) void main();
