/**
 * `mysql2Pools.js RATE NAME,HOST,PORT,write|read …` sends RATE requests per second to each address, through a
 * default mysql2 pool and without retries. HikariPools.java does the same, and tally.ts reads their output.
 * Each line of standard input is a new rate.
 */
import { createInterface } from "node:readline";
import { createPool, type Pool } from "mysql2/promise";

const INSERT = "INSERT INTO requests () VALUES ()";
const SELECT = "SELECT id FROM requests WHERE id = 1";
const REPORT_INTERVAL_MS = 250;
/** Further requests are not sent, so that a backlog cannot keep a small machine overloaded. */
const MAX_PENDING = 20;

const [fullRate, ...addresses] = process.argv.slice(2);
let rate = Number(fullRate);

/** Of every ten requests to a write address, one is an insert and one is a transaction. */
async function sendRequest(pool: Pool, writes: boolean, number: number): Promise<unknown> {
  if (number % 10 !== 0) return pool.query(writes && number % 10 === 5 ? INSERT : SELECT);
  const connection = await pool.getConnection();
  try {
    await connection.query(writes ? "START TRANSACTION" : "START TRANSACTION READ ONLY");
    await connection.query(writes ? INSERT : SELECT);
    return await connection.commit();
  } catch (error) {
    connection.destroy();
    throw error;
  } finally {
    connection.release();
  }
}

function startPool(address: string): void {
  const [name, host, port, access] = address.split(",");
  const pool = createPool({
    host,
    port: Number(port),
    user: process.env["DB_username"],
    password: process.env["DB_password"],
    database: process.env["DB_database"],
    ssl: { rejectUnauthorized: false },
  });
  let [due, sent, pending, succeeded, gapMs] = [0, 0, 0, 0, 0];
  let [tickedAt, succeededAt] = [performance.now(), performance.now()];
  const onSuccess = (): void => {
    gapMs = Math.max(gapMs, performance.now() - succeededAt);
    succeededAt = performance.now();
    succeeded += 1;
  };
  const onError = ({ errno = 0, code = "closed", message }: NodeJS.ErrnoException): void =>
    console.log(`error ${name} ${errno > 0 ? errno : code} ${message}`);
  setInterval(() => {
    due += ((performance.now() - tickedAt) * rate) / 1_000;
    tickedAt = performance.now();
    for (; due >= 1; due -= 1) {
      if (pending >= MAX_PENDING) continue;
      pending += 1;
      void sendRequest(pool, access === "write", sent++)
        .then(onSuccess, onError)
        .then(() => (pending -= 1));
    }
  }, 1_000 / rate);
  setInterval(() => {
    console.log(`ok ${name} ${succeeded} ${Math.round(gapMs)}`);
    [succeeded, gapMs] = [0, 0];
  }, REPORT_INTERVAL_MS);
}

createInterface(process.stdin).on("line", (line) => (rate = Number(line)));
for (const address of addresses) startPool(address);
