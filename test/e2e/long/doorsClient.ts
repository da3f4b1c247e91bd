/**
 * Clients that keep reconnecting to each endpoint of a cluster. Each connection records which pod it reached,
 * and inserts a row if the endpoint is for writes. The program reads its settings from the first line of
 * stdin and prints its statistics when stdin closes.
 */
import { once } from "node:events";
import { createInterface } from "node:readline";
import { createConnection } from "mysql2/promise";
import { sleep } from "../../../testkit/waits";

export interface Door {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** True if the endpoint must route to the primary. */
  readonly writes: boolean;
}

export interface DoorsSettings {
  readonly doors: readonly Door[];
  readonly user: string;
  readonly password: string;
  readonly database: string;
  readonly ca: string;
}

export interface Seen {
  /** The number of connections that logged in and ran a query. */
  connections: number;
  written: number;
  /** Connection counts by pod. */
  readonly pods: Record<string, number>;
  /** The time and pod of each write that reached a read-only member. */
  readonly wrong: string[];
  /** Error counts by code. */
  readonly errors: Record<string, number>;
}

const READ_ONLY = [
  "ER_OPTION_PREVENTS_STATEMENT",
  "ER_READ_ONLY_MODE",
  "ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION",
];
const PAUSE_MS = 20;

async function enter(door: Door, settings: DoorsSettings, seen: Seen): Promise<void> {
  const { user, password, database, ca } = settings;
  const { host, port, name } = door;
  const account = { user, password, database, ssl: { ca }, connectTimeout: 2_000 };
  const connection = await createConnection({ host, port, ...account });
  connection.on("error", () => undefined);
  const ask = async (sql: string) => (await connection.query({ sql, timeout: 5_000 }))[0];
  try {
    const [{ pod }] = (await ask("SELECT @@hostname pod")) as [{ pod: string }];
    seen.connections += 1;
    seen.pods[pod] = (seen.pods[pod] ?? 0) + 1;
    if (!door.writes) return;
    await ask(`INSERT INTO doors (door, pod) VALUES ('${name}', @@hostname)`).catch(
      (error: { code?: string }) => {
        if (READ_ONLY.includes(error.code ?? "")) seen.wrong.push(`${new Date().toISOString()} ${pod}`);
        throw error;
      },
    );
    seen.written += 1;
  } finally {
    connection.destroy();
  }
}

async function main(): Promise<void> {
  const input = createInterface({ input: process.stdin });
  const [line] = (await once(input, "line")) as [string];
  const settings = JSON.parse(line) as DoorsSettings;
  let isOver = false;
  const over = once(input, "close").then(() => (isOver = true));
  const all = settings.doors.map(async (door): Promise<[string, Seen]> => {
    const seen: Seen = { connections: 0, written: 0, pods: {}, wrong: [], errors: {} };
    while (!isOver) {
      await enter(door, settings, seen).catch((error: { code?: string }) => {
        const code = error.code ?? String(error);
        seen.errors[code] = (seen.errors[code] ?? 0) + 1;
      });
      await sleep(PAUSE_MS);
    }
    return [door.name, seen];
  });
  await over;
  process.stdout.write(`${JSON.stringify(Object.fromEntries(await Promise.all(all)))}\n`);
  process.exit(0);
}

if (require.main === module) void main();
