/** The benchmark's actions on instances: copying a page list, switching over and counting disk reads. */
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { sleep, waitUntil } from "../../kit/waits";
import { TEST_MYSQL_ACCOUNTS, type LoopbackCluster, type LoopbackInstance } from "../../kit/process/cluster";

const LIMIT_MS = 300_000;
const PAGES_READ_QUERY = `SELECT SUM(sum_number_of_bytes_read) DIV 16384 n
  FROM performance_schema.file_summary_by_instance WHERE file_name LIKE '%/app/orders.ibd'`;
const TABLESPACE_QUERY =
  "SELECT space n FROM information_schema.innodb_tablespaces WHERE name = 'app/orders'";

async function queryNumber(instance: LoopbackInstance, query: string): Promise<number> {
  const value = (await instance.sql(query))[0]?.["n"];
  if (value === undefined || value === null)
    throw new Error(`${instance.name} returned nothing for ${query}`);
  return Number(value);
}

const getPageListPath = ({ directory }: LoopbackInstance): string =>
  join(directory, "data/mysql/ib_buffer_pool");

/** Counts the pages of `app.orders` that InnoDB reads from disk during `work`, including read-ahead. */
export async function countDiskReads(
  instance: LoopbackInstance,
  work: () => Promise<unknown>,
): Promise<number> {
  const readCounter = async (): Promise<number> => queryNumber(instance, PAGES_READ_QUERY);
  const before = await readCounter();
  await work();
  return (await readCounter()) - before;
}

/** Loads the primary's most recently used pages of `app.orders` on the replica, under its own tablespace ID. */
export async function copyPageList(primary: LoopbackInstance, replica: LoopbackInstance): Promise<void> {
  const readList = (): Promise<string> => readFile(getPageListPath(primary), "utf8");
  await rm(getPageListPath(primary), { force: true });
  await primary.sql("SET GLOBAL innodb_buffer_pool_dump_now = ON");
  await waitUntil("the primary's page list", async () => (await readList()) !== "");
  const [from, to] = await Promise.all([primary, replica].map((each) => queryNumber(each, TABLESPACE_QUERY)));
  const pages = [...(await readList()).matchAll(new RegExp(`^${from},(\\d+)$`, "gm"))];
  await writeFile(getPageListPath(replica), pages.map(([, page]) => `${to},${page}\n`).join(""));
  const readStatus = async (): Promise<string> =>
    String((await replica.sql("SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_load_status'"))[0]?.["Value"]);
  const before = await readStatus();
  await replica.sql("SET GLOBAL innodb_buffer_pool_load_now = ON");
  await waitUntil("the replica to load the pages", async () => {
    const status = await readStatus();
    return status !== before && status.includes("completed");
  });
}

/** Requests a switchover until the target has caught up and is the primary. */
export async function makePrimary(cluster: LoopbackCluster, target: LoopbackInstance): Promise<void> {
  const isPrimary = async (): Promise<boolean> => {
    const primary = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
    if (primary === target) return true;
    await primary.requestAgent("POST", "/v1/transfer", { to: target.name, reason: "a test" });
    await sleep(1_000);
    return false;
  };
  await waitUntil(`${target.name} to become the primary`, isPrimary, LIMIT_MS);
}

/** Gives a table a new tablespace ID and page layout on the primary only. */
export async function rebuildTableLocally(primary: LoopbackInstance, table: string): Promise<void> {
  const { username: user, password } = TEST_MYSQL_ACCOUNTS.system;
  const socketPath = join(primary.directory, "run/mysqld.sock");
  const connection = await createConnection({ socketPath, user, password });
  try {
    await connection.query("SET sql_log_bin = 0");
    await connection.query(`ALTER TABLE ${table} FORCE`);
  } finally {
    connection.destroy();
  }
}
