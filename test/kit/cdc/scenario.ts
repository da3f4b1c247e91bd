/** Fails a cluster over under writers, and compares what the consumers of docs/cdc.md hold with its rows. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { expect } from "vitest";
import { awaitWithTimeout, sleep, waitFor } from "../waits";
import type { Consumer, ConsumerHost, Item } from "./consumers";
import { WriteLoop } from "../clients/writeLoop";

const WRITERS = 4;
const WRITE_PAUSE_MS = 150;
const MAX_TRANSACTIONS_PER_WRITER = 20_000;
const INITIAL_ROWS = 500;
const CATCH_UP_MS = 120_000;

export interface CdcFailover {
  readonly name: string;
  /** Whether the fault leaves transactions on the primary that no other member has. */
  readonly discardsTransactions: boolean;
  /** Resolves when there is a new term and every member is back. */
  run(): Promise<void>;
}

/** Connects to the current primary as the application. */
type Connect = () => Promise<Connection>;

export async function runCdcScenario(
  host: ConsumerHost,
  connect: Connect,
  failovers: readonly CdcFailover[],
): Promise<void> {
  await query(
    connect,
    "CREATE TABLE IF NOT EXISTS items (id VARCHAR(40) PRIMARY KEY, revision INT NOT NULL)",
  );
  const python = host.startPython("python", await readExecutedGtids(connect));
  const initial = Array.from({ length: INITIAL_ROWS }, (_, at) => `('initial-${at}', 0)`);
  await query(connect, `REPLACE INTO items VALUES ${initial.join()}`);
  const writers = startWriters(connect);
  try {
    const consumers = [python, host.startDebezium(), await host.startReplica()];
    await waitUntilCurrent(connect, consumers, "start");
    const { snapshotRows } = host;
    expect(snapshotRows).toBeGreaterThanOrEqual(INITIAL_ROWS);
    for (const [at, failover] of failovers.entries()) {
      const discarded = await runFailover(host, connect, failover, at);
      // Every consumer is streaming again when the next fault strikes.
      await waitUntilCurrent(connect, consumers, `after-${at}`);
      console.log(
        `failover ${at + 1}, ${failover.name}; discarded transactions at the control: ${discarded ?? "not run"}`,
      );
      if (failover.discardsTransactions)
        expect.soft(discarded, `the control in failover ${at + 1}`).toBeGreaterThan(0);
    }
    await writers.stop();
    const acknowledged = writers.acknowledged.map(({ keptRow }) => keptRow);
    await waitUntilCurrent(connect, consumers, "end");
    const items = await readItems(connect);
    expect(
      subtract(
        acknowledged,
        items.map(({ id }) => id),
      ),
    ).toEqual([]);
    for (const consumer of consumers) {
      const [actual, expected] = [formatItems(await consumer.readItems()), formatItems(items)];
      const difference = { extra: subtract(actual, expected), missing: subtract(expected, actual) };
      expect.soft(difference, consumer.name).toEqual({ extra: [], missing: [] });
    }
    expect(host.snapshotRows, "Debezium takes no second snapshot").toBe(snapshotRows);
    console.log(`compared ${items.length} rows after ${acknowledged.length} acknowledged transactions`);
  } finally {
    void writers.stop();
  }
}

/** Returns how many discarded transactions reached a consumer on the primary's own port. */
async function runFailover(
  host: ConsumerHost,
  connect: Connect,
  failover: CdcFailover,
  at: number,
): Promise<number | undefined> {
  if (!failover.discardsTransactions) return void (await failover.run());
  // Each control is new, because the GTIDs of discarded transactions can permanently stop an earlier one.
  const control = host.startPython("control", await readExecutedGtids(connect));
  await waitUntilCurrent(connect, [control], `before-${at}`);
  await failover.run();
  const listKept = (items: readonly Item[]) =>
    items.map(({ id }) => id).filter((id) => id.startsWith("kept"));
  const received = listKept(await control.readItems());
  host.stop(["control"]);
  // Commits are ordered, so whatever the control has from the new primary is visible after this one.
  await waitUntilCurrent(connect, [], `control-${at}`);
  return subtract(received, listKept(await readItems(connect))).length;
}

/** Each transaction inserts, updates and deletes, and leaves one permanent row. */
function startWriters(connect: Connect): WriteLoop<Connection, { readonly keptRow: string }> {
  const writers = new WriteLoop({
    writers: WRITERS,
    connect: () => connect(),
    async write(connection, { writer, seq }): Promise<{ readonly keptRow: string }> {
      if (seq >= MAX_TRANSACTIONS_PER_WRITER) void writers.stop();
      const [id, previous] = [`${writer}-${seq}`, `${writer}-${seq - 1}`];
      const statements = [
        "BEGIN",
        `INSERT INTO items VALUES ('kept-${id}', 0), ('temporary-${id}', 0)`,
        `UPDATE items SET revision = revision + 1 WHERE id IN ('kept-${previous}', 'initial-${writer}')`,
        `DELETE FROM items WHERE id = 'temporary-${previous}'`,
        "COMMIT",
      ];
      for (const sql of statements) await awaitWithTimeout(15_000, connection.query(sql));
      return { keptRow: `kept-${id}` };
    },
    getPauseMs: () => WRITE_PAUSE_MS,
  });
  return writers;
}

async function waitUntilCurrent(
  connect: Connect,
  consumers: readonly Consumer[],
  marker: string,
): Promise<void> {
  await query(connect, `REPLACE INTO items VALUES ('${marker}', 0)`);
  const deadline = Date.now() + CATCH_UP_MS;
  for (const consumer of consumers)
    while (!(await consumer.readItems()).some(({ id }) => id === marker)) {
      if (Date.now() > deadline) throw new Error(`${consumer.name} did not receive the row ${marker}`);
      await sleep(250);
    }
}

const query = (connect: Connect, sql: string): Promise<RowDataPacket[]> =>
  waitFor(sql.slice(0, 60), { deadlineMs: CATCH_UP_MS }, async () => {
    const connection = await connect();
    const [rows] = await connection.query<RowDataPacket[]>(sql).finally(() => connection.destroy());
    return { value: rows };
  });

const readItems = async (connect: Connect) =>
  (await query(connect, "SELECT id, revision FROM items")) as Item[];
const readExecutedGtids = async (connect: Connect) =>
  String((await query(connect, "SELECT @@global.gtid_executed gtids"))[0]?.["gtids"]);
const formatItems = (items: readonly Item[]): string[] =>
  items.map(({ id, revision }) => `${id} ${revision}`);

function subtract(all: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  return all.filter((one) => !known.has(one));
}
