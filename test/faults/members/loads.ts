/**
 * Additional workloads that run during a fault. Each starts before the fault and is verified after recovery.
 */
import type { Connection } from "mysql2/promise";
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import { waitUntil } from "../../kit/faults/command";
import { sleep } from "../../kit/waits";
import { queryExecutedGtidText, waitForCatchUp } from "../../kit/process/checksums";

/** No fault has been injected yet, so a slow server is only short of CPU. */
const CONNECT_MS = 5_000;
/** The number of transactions that each replica must have received but not applied. */
const BACKLOG = 1_000;
/** A replica needs about 3 s to update this many rows without a key. The time grows with their square. */
const KEYLESS_ROWS = 10_000;
const CATCH_UP_TIMEOUT_MS = 120_000;

/** A mysqld, wherever it runs. */
export interface LoadTargetServer {
  /** Connects as the application, with TLS unless `tls` is false. */
  connect(timeoutMs: number, tls?: boolean): Promise<Connection>;
  /** Runs a statement with all privileges. */
  sql(statement: string): Promise<readonly Readonly<Record<string, unknown>>[]>;
}

export interface BackgroundLoadOptions {
  readonly leader: LoadTargetServer;
  readonly replicas: readonly LoadTargetServer[];
  /** A table to which clients write continuously. */
  readonly table: string;
  readonly incident: number;
  readonly largeTransactionMb: number;
  readonly idleConnections: number;
}

export interface BackgroundLoad {
  /** Multiplies the first fault's delay, so that it can occur at any point of a long load. Defaults to 1. */
  readonly faultDelayFactor?: number;
  /** Stops the load. Called after the faults are undone and before waiting for recovery. */
  stop(): Promise<void>;
  /** Verifies the load's effects on the final primary, cleans up and returns the failed checks. */
  verify(primary: LoadTargetServer): Promise<string[]>;
}

export const LOAD_SCHEMA_SQL = [
  "CREATE TABLE IF NOT EXISTS app.loads (incident INT, part INT, v LONGTEXT, PRIMARY KEY (incident, part))",
  "CREATE TABLE IF NOT EXISTS app.altered (id INT PRIMARY KEY, v VARCHAR(200))",
];

/** The suffix of a `verify` failure that represents exactly one lost transaction. */
export const LOST_TRANSACTION_SUFFIX = "was acknowledged but is missing";

const NO_LOAD: BackgroundLoad = { stop: () => Promise.resolve(), verify: () => Promise.resolve([]) };

/** The server's response to a statement so far. */
interface Outcome {
  response: "ok" | "error" | "nothing";
}

function trackOutcome(work: Promise<unknown>): Outcome {
  const outcome: Outcome = { response: "nothing" };
  work.then(
    () => (outcome.response = "ok"),
    () => (outcome.response = "error"),
  );
  return outcome;
}

async function countLoadRows(primary: LoadTargetServer, incident: number): Promise<number> {
  const rows = await primary.sql(`SELECT COUNT(*) n FROM app.loads WHERE incident = ${incident}`);
  return Number(rows[0]?.["n"]);
}

/** Builds up an apply backlog by locking a table that each replica's applier needs. */
async function backlog({ leader, replicas, table }: BackgroundLoadOptions): Promise<BackgroundLoad> {
  if (replicas.length === 0) return NO_LOAD;
  const readers = await Promise.all(
    replicas.map(async (replica) => {
      const reader = await replica.connect(CONNECT_MS);
      await reader.query(`LOCK TABLES ${table} READ`);
      return reader;
    }),
  );
  const stop = (): Promise<void> => Promise.resolve(readers.forEach((reader) => reader.destroy()));
  const before = await countExecutedTransactions(leader);
  const isLong = async (): Promise<boolean> => (await countExecutedTransactions(leader)) - before >= BACKLOG;
  const long = waitUntil(`a backlog of ${BACKLOG} transactions`, isLong, {
    limitMs: 60_000,
    intervalMs: 100,
  });
  await long.catch(async (cause: unknown) => {
    await stop();
    throw cause;
  });
  return { ...NO_LOAD, stop };
}

/**
 * Gives the first `count` replicas a few seconds of real work, which a promotion cannot cut short as it does
 * a lock. A lock holds them back only until the other replicas have finished that work.
 */
async function updateKeylessTable(
  { leader, replicas }: BackgroundLoadOptions,
  count: number,
): Promise<BackgroundLoad> {
  const digits = "WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 99)";
  const rows = `SELECT a.i * 100 + b.i, 0, REPEAT('v', 200) FROM n a, n b LIMIT ${KEYLESS_ROWS}`;
  await leader.sql("DROP TABLE IF EXISTS app.keyless");
  await leader.sql("CREATE TABLE app.keyless (id INT, n INT, v VARCHAR(200))");
  await leader.sql(`INSERT INTO app.keyless ${digits} ${rows}`);
  await waitForCatchUp(leader, replicas, CATCH_UP_TIMEOUT_MS);
  const readers = await Promise.all(replicas.slice(0, count).map((replica) => replica.connect(CONNECT_MS)));
  try {
    for (const reader of readers) await reader.query("LOCK TABLES app.keyless READ");
    await leader.sql("UPDATE app.keyless SET n = n + 1");
    await waitForCatchUp(leader, replicas.slice(count), CATCH_UP_TIMEOUT_MS);
  } finally {
    for (const reader of readers) reader.destroy();
  }
  return {
    ...NO_LOAD,
    async verify(primary) {
      const [row] = await primary.sql("SELECT COUNT(*) updated FROM app.keyless WHERE n = 1");
      return Number(row?.["updated"]) === KEYLESS_ROWS
        ? []
        : [`an update without a key ${LOST_TRANSACTION_SUFFIX}`];
    },
  };
}

const countExecutedTransactions = async (server: LoadTargetServer): Promise<number> =>
  countGtids(parseGtidSet(await queryExecutedGtidText(server)));

/** Leaves a transaction open and commits it after the fault. If the commit succeeds, the row must exist. */
async function startLongTransaction({ leader, incident }: BackgroundLoadOptions): Promise<BackgroundLoad> {
  const session = await leader.connect(CONNECT_MS);
  await session.query("START TRANSACTION");
  await session.query("INSERT INTO app.loads VALUES (?, 0, 'long')", [incident]);
  let outcome: Outcome = { response: "nothing" };
  return {
    async stop() {
      const commit = session.query({ sql: "COMMIT", timeout: 3_000 });
      outcome = trackOutcome(commit);
      await commit.catch(() => undefined);
      session.destroy();
    },
    async verify(primary) {
      const lost = outcome.response === "ok" && (await countLoadRows(primary, incident)) !== 1;
      return lost ? [`a long transaction ${LOST_TRANSACTION_SUFFIX}`] : [];
    },
  };
}

/** Runs a transaction of many megabytes during the fault. It must be applied completely or not at all. */
async function startLargeTransaction({
  leader,
  incident,
  largeTransactionMb,
}: BackgroundLoadOptions): Promise<BackgroundLoad> {
  const session = await leader.connect(CONNECT_MS);
  await session.query(`SET SESSION cte_max_recursion_depth = ${largeTransactionMb + 10}`);
  const rows = `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${largeTransactionMb})`;
  const values = `SELECT ${incident}, i, REPEAT(CHAR(64 + i % 26), 1000000) FROM n`;
  const outcome = trackOutcome(session.query(`INSERT INTO app.loads ${rows} ${values}`));
  return {
    faultDelayFactor: Math.max(1, largeTransactionMb / 16),
    async stop() {
      for (let waited = 0; outcome.response === "nothing" && waited < 60_000; waited += 50) await sleep(50);
      session.destroy();
    },
    async verify(primary) {
      const found = await countLoadRows(primary, incident);
      if (outcome.response === "ok" && found === 0) return [`a large transaction ${LOST_TRANSACTION_SUFFIX}`];
      return found === 0 || found === largeTransactionMb
        ? []
        : [`a large transaction was partially applied: ${found} of ${largeTransactionMb} rows`];
    },
  };
}

/** Repeatedly alters a table with ALGORITHM=COPY. */
async function ddl({ leader, incident }: BackgroundLoadOptions): Promise<BackgroundLoad> {
  const session = await leader.connect(CONNECT_MS);
  await session.query({ sql: "REPLACE INTO app.altered VALUES (1, ?)", values: [`of ${incident}`] });
  let running = true;
  const loop = (async () => {
    for (let width = 201; running; width = width > 240 ? 201 : width + 1) {
      await session.query(`ALTER TABLE app.altered MODIFY v VARCHAR(${width}), ALGORITHM=COPY`);
      await session.query("DROP TABLE IF EXISTS app.passing"); // InnoDB records no GTID for this.
      await session.query(`CREATE TABLE IF NOT EXISTS app.passing (id INT PRIMARY KEY) SELECT ${width} id`);
      await session.query("DROP TABLE app.passing");
    }
  })().catch(() => undefined);
  return {
    ...NO_LOAD,
    async stop() {
      running = false;
      await Promise.race([loop, sleep(3_000)]); // A statement whose session is destroyed may never return.
      session.destroy();
    },
  };
}

/**
 * Prepares an XA transaction. Once acknowledged, it must survive a failover and commit on the new primary.
 */
async function xa({ leader, incident }: BackgroundLoadOptions): Promise<BackgroundLoad> {
  const id = `xa-${incident}`;
  const session = await leader.connect(CONNECT_MS);
  for (const statement of [
    `XA START '${id}'`,
    `INSERT INTO app.loads VALUES (${incident}, 0, 'xa')`,
    `XA END '${id}'`,
  ])
    await session.query(statement);
  const prepare = session.query({ sql: `XA PREPARE '${id}'`, timeout: 3_000 });
  const outcome = trackOutcome(prepare);
  await Promise.race([prepare.catch(() => undefined), sleep(10)]);
  return {
    async stop() {
      await prepare.catch(() => undefined);
      session.destroy();
    },
    verify: (primary) => finishXa(primary, { id, incident, acknowledged: outcome.response === "ok" }),
  };
}

async function finishXa(
  primary: LoadTargetServer,
  { id, incident, acknowledged }: { id: string; incident: number; acknowledged: boolean },
): Promise<string[]> {
  const found = (await primary.sql("XA RECOVER")).some((row) => row["data"] === id);
  if (!found) {
    // An earlier verification may have committed it before the primary changed.
    const isGone = acknowledged && (await countLoadRows(primary, incident)) === 0;
    return isGone ? [`prepared transaction ${id} ${LOST_TRANSACTION_SUFFIX}`] : [];
  }
  await primary.sql(`XA COMMIT '${id}'`);
  return (await countLoadRows(primary, incident)) === 1
    ? []
    : [`the row of ${id} is missing after its commit`];
}

async function idleConnections({
  leader,
  idleConnections: wanted,
}: BackgroundLoadOptions): Promise<BackgroundLoad> {
  // Connect with TLS first. The server then caches the password hash, so later logins need no RSA key.
  const held: Connection[] = [await leader.connect(CONNECT_MS)];
  while (held.length < wanted) {
    const batch = Array.from({ length: Math.min(25, wanted - held.length) }, () =>
      leader.connect(CONNECT_MS, false),
    );
    held.push(...(await Promise.all(batch)));
  }
  return { ...NO_LOAD, stop: () => Promise.resolve(held.forEach((connection) => connection.destroy())) };
}

export const BACKGROUND_LOADS = {
  none: () => Promise.resolve(NO_LOAD),
  backlog,
  "long-transaction": startLongTransaction,
  "large-transaction": startLargeTransaction,
  ddl,
  xa,
  "idle-connections": idleConnections,
  "one-replica-lags": (options) => updateKeylessTable(options, 1),
  "all-replicas-lag": (options) => updateKeylessTable(options, options.replicas.length),
} as const satisfies Record<string, (setting: BackgroundLoadOptions) => Promise<BackgroundLoad>>;

export type BackgroundLoadName = keyof typeof BACKGROUND_LOADS;

/** These are never drawn at random, so that seeds published before they existed still give the same loads. */
export const EXPLICIT_ONLY_LOADS: ReadonlySet<BackgroundLoadName> = new Set([
  "one-replica-lags",
  "all-replicas-lag",
]);
