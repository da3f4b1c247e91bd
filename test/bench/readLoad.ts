/** Point queries on a small table, for benchmarks that compare read throughput in alternating periods. */
import type { Connection } from "mysql2/promise";
import { connectAsApplication, type LoopbackInstance } from "../kit/process/cluster";

const CLIENTS = 8;
const ROWS = 900;

export async function createStockTable(primary: LoopbackInstance): Promise<void> {
  await primary.waitForApplicationLogin();
  await primary.sql("CREATE TABLE app.stock (id INT PRIMARY KEY, left_over INT)");
  await primary.sql(
    `INSERT INTO app.stock WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS}) SELECT i, i FROM n`,
  );
}

export const connectReaders = ({ host }: LoopbackInstance): Promise<Connection[]> =>
  Promise.all(Array.from({ length: CLIENTS }, () => connectAsApplication(host, 10_000)));

/** Runs point queries on all clients and returns the statements per second. */
export async function measureReadThroughput(clients: readonly Connection[], ms: number): Promise<number> {
  const until = performance.now() + ms;
  const each = clients.map(async (client, at) => {
    let count = 0;
    while (performance.now() < until) {
      await client.query(`SELECT left_over FROM stock WHERE id = ${1 + ((count * 7 + at) % ROWS)}`);
      count += 1;
    }
    return count;
  });
  const counts = await Promise.all(each);
  return (1_000 * counts.reduce((sum, count) => sum + count, 0)) / ms;
}

/** Changes the order of the variants in each round. */
export const rotate = <T>(all: readonly T[], by: number): T[] => [
  ...all.slice(by % all.length),
  ...all.slice(0, by % all.length),
];
