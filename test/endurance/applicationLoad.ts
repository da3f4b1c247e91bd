/**
 * Runs sysbench, bulk updates and schema changes through the primary Service, in a process of its own that can
 * reach Services. It prints a LoadTaskResult after each task, and exits when its standard input closes.
 */
import type { Connection, ResultSetHeader, RowDataPacket } from "mysql2/promise";
import { getErrorMessage } from "../../utils/errorMessage";
import {
  connectWithCredentials,
  readApplicationCredentials,
  type ApplicationCredentials,
} from "../kit/clients/access";
import { readSecret, readServiceIp } from "../kit/cluster/read";
import { createSeededRandom } from "../kit/random";
import { awaitWithTimeout, sleep } from "../kit/waits";
import { ENDURANCE_CLUSTER, PRIMARY_SERVICE, runSysbenchOn } from "./dataset";

export const LOAD_TASKS = ["sysbench", "bulk update", "schema change"] as const;

export interface LoadTaskResult {
  readonly task: (typeof LOAD_TASKS)[number];
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly error?: string;
}

const BULK_UPDATE_ROWS = 2_000;
const TASK_TIMEOUT_MS = 120_000;
/** Deadlocks, lock wait timeouts and "table definition has changed" are retried, as an application would. */
const SYSBENCH_ARGS = [
  "--threads=4",
  "--rate=15",
  "--time=30",
  "--mysql-ignore-errors=1205,1213,1412",
  "run",
];

async function updateInBulk(connection: Connection, firstId: number): Promise<void> {
  await connection.beginTransaction();
  const [{ affectedRows }] = await connection.query<ResultSetHeader>(
    "UPDATE documents SET revision = revision + 1 WHERE id >= ? AND id < ?",
    [firstId, firstId + BULK_UPDATE_ROWS],
  );
  await connection.query("INSERT INTO bulk_updates (changed) VALUES (?)", [affectedRows]);
  await connection.commit();
}

/** Adds an indexed column to a table that sysbench is using, or drops it again. */
async function changeSchema(connection: Connection, table: string): Promise<void> {
  const [columns] = await connection.query<RowDataPacket[]>(`SHOW COLUMNS FROM ${table} LIKE 'note'`);
  const change = columns.length > 0 ? "DROP COLUMN note" : "ADD COLUMN note INT, ADD INDEX (note)";
  await connection.query(`ALTER TABLE ${table} ${change}`);
}

async function main(seed: number, documents: number): Promise<void> {
  const { namespace } = ENDURANCE_CLUSTER;
  const host = await readServiceIp(namespace, PRIMARY_SERVICE);
  const owner = await readApplicationCredentials(ENDURANCE_CLUSTER);
  const random = createSeededRandom(seed);
  const shutdown = new AbortController();
  process.stdin.on("close", () => shutdown.abort()).resume();

  // Like an application with a mounted Secret, the load follows password rotations.
  const readAccount = async (): Promise<ApplicationCredentials> => {
    const { username: user = "", password = "" } = await readSecret(namespace, "shop-api-mysql");
    return { ...owner, user, password };
  };
  const withConnection = async (account: ApplicationCredentials, work: (on: Connection) => Promise<void>) => {
    const connection = await connectWithCredentials(account, host, 5_000);
    await awaitWithTimeout(TASK_TIMEOUT_MS, work(connection)).finally(() => connection.destroy());
  };
  const repeat = async (task: LoadTaskResult["task"], pauseMs: number, work: () => Promise<unknown>) => {
    while (!shutdown.signal.aborted) {
      const startedAtMs = Date.now();
      const error = await work().then(() => undefined, getErrorMessage);
      const result: LoadTaskResult = { task, startedAtMs, endedAtMs: Date.now(), error: error?.slice(-300) };
      console.log(JSON.stringify(result));
      for (let waited = 0; waited < pauseMs && !shutdown.signal.aborted; waited += 1_000) await sleep(1_000);
    }
  };
  await Promise.all([
    repeat("sysbench", 1_000, () => runSysbenchOn(host, SYSBENCH_ARGS, AbortSignal.timeout(TASK_TIMEOUT_MS))),
    repeat("bulk update", 45_000, async () =>
      withConnection(await readAccount(), (on) => updateInBulk(on, Math.floor(random() * documents))),
    ),
    repeat("schema change", 100_000, () =>
      withConnection(owner, (on) => changeSchema(on, `sbtest${1 + Math.floor(random() * 4)}`)),
    ),
  ]);
  process.exit(0);
}

if (require.main === module) void main(Number(process.argv[2]), Number(process.argv[3]));
