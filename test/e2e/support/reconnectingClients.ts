/**
 * Clients that keep reconnecting to each endpoint of a cluster. Each connection records which pod it reached,
 * and inserts a row if the endpoint is for writes. The program reads its settings from the first line of
 * stdin and prints its statistics when stdin closes.
 */
import { once } from "node:events";
import { createInterface } from "node:readline";
import { countWriteErrors, WriteLoop } from "../../kit/clients/writeLoop";
import { openConnection } from "../../kit/process/query";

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
  readonly connections: number;
  readonly rowsWritten: number;
  readonly connectionsByPod: Record<string, number>;
  /** The time and pod of each write that reached a read-only member. */
  readonly misroutedWrites: string[];
  readonly errorsByCode: Record<string, number>;
}

const READ_ONLY_ERRORS = [
  "ER_OPTION_PREVENTS_STATEMENT",
  "ER_READ_ONLY_MODE",
  "ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION",
];
const PAUSE_MS = 20;

/** Opens a new connection for every probe, until `stopped` resolves. */
async function probeEndpoint(
  { name, host, port, isWritable }: ClientEndpoint,
  { user, password, database, ca }: ReconnectingClientSettings,
  stopped: Promise<unknown>,
): Promise<EndpointStatistics> {
  const connectionsByPod: Record<string, number> = {};
  const misroutedWrites: string[] = [];
  const loop = new WriteLoop({
    connect: () =>
      openConnection({ host, port, user, password, database, ssl: { ca }, connectTimeout: 2_000 }),
    async write(connection) {
      const query = async (sql: string) => (await connection.query({ sql, timeout: 5_000 }))[0];
      const [{ pod }] = (await query("SELECT @@hostname pod")) as [{ pod: string }];
      connectionsByPod[pod] = (connectionsByPod[pod] ?? 0) + 1;
      if (!isWritable) return {};
      await query(`INSERT INTO doors (door, pod) VALUES ('${name}', @@hostname)`).catch(
        (error: { code?: string }) => {
          if (READ_ONLY_ERRORS.includes(error.code ?? ""))
            misroutedWrites.push(`${new Date().toISOString()} ${pod}`);
          throw error;
        },
      );
      return {};
    },
    getPauseMs: () => PAUSE_MS,
    keepsConnection: () => false,
  });
  await stopped;
  await loop.stop();
  return {
    connections: Object.values(connectionsByPod).reduce((sum, count) => sum + count, 0),
    rowsWritten: isWritable ? loop.acknowledged.length : 0,
    connectionsByPod,
    misroutedWrites,
    errorsByCode: countWriteErrors(loop.unacknowledged, "code"),
  };
}

async function main(): Promise<void> {
  const input = createInterface({ input: process.stdin });
  const [line] = (await once(input, "line")) as [string];
  const settings = JSON.parse(line) as ReconnectingClientSettings;
  const stopped = once(input, "close");
  const all = settings.endpoints.map(async (one) => [one.name, await probeEndpoint(one, settings, stopped)]);
  process.stdout.write(`${JSON.stringify(Object.fromEntries(await Promise.all(all)))}\n`);
  process.exit(0);
}

if (require.main === module) void main();
