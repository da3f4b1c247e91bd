/**
 * Statements with which one client can block others: large commits, locks and DDL. While each runs, main.ts
 * monitors the other clients and the Raft term.
 */
import type { Connection } from "mysql2/promise";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import type { FaultTestCluster } from "../members/cluster";
import { waitUntil } from "../../kit/faults/command";
import { sleep } from "../../kit/waits";
import type { FaultTestMember } from "../members/member";
import { partitionFromPeers, healPartition } from "../../kit/faults/network";

export interface StatementScenarioContext {
  readonly cluster: FaultTestCluster;
  readonly primary: FaultTestMember;
  /** The size of a large transaction. */
  readonly megabytes: number;
  readonly lockHoldMs: number;
  /** Connects as the application. */
  connect(): Promise<Connection>;
  /** Connects as root through the pod's socket. */
  root(): Promise<Connection>;
}

export interface BlockingStatementScenario {
  /** Creates what the statement needs. */
  readonly prepare?: (context: StatementScenarioContext) => Promise<void>;
  /** Resolves when the statement has finished, and rejects with the client's error. */
  readonly run: (context: StatementScenarioContext) => Promise<void>;
  /** Limits the disk so that writing the commit takes this long. 15 s means 20 MB/s for 300 MB. */
  readonly commitWriteSeconds?: number;
  /** The leader must change within this many terms. If unset, the term must not change. */
  readonly maxElections?: number;
}

/** Each row is one kilobyte. */
const ROWS_PER_MB = 1_000;

const buildSequenceCte = (count: number): string =>
  `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`;

async function fillSourceTable({ primary }: StatementScenarioContext, megabytes: number): Promise<void> {
  await primary.sql("DROP TABLE IF EXISTS app.source");
  await primary.sql("CREATE TABLE app.source (id INT AUTO_INCREMENT PRIMARY KEY, n INT, v VARCHAR(1000))");
  const part = 20;
  for (let done = 0; done < megabytes; done += part)
    await primary.sql(
      `INSERT INTO app.source (n, v) ${buildSequenceCte(part * ROWS_PER_MB)} SELECT /*+ SET_VAR(cte_max_recursion_depth = 1000000) */ i, REPEAT('x', 1000) FROM n`,
      300_000,
    );
}

async function runAndDisconnect(
  connection: Promise<Connection>,
  ...statements: readonly string[]
): Promise<void> {
  const session = await connection;
  try {
    for (const statement of statements) await session.query(statement);
  } finally {
    session.destroy();
  }
}

/** Takes a lock, holds it for a while, and releases it. */
const holdLock =
  (account: "root" | "connect", lockSql: string, unlockSql: string): BlockingStatementScenario["run"] =>
  async (context) => {
    const session = await context[account]();
    await session.query(lockSql);
    await sleep(context.lockHoldMs);
    await session.query(unlockSql);
    session.destroy();
  };

const largeInsert = (context: StatementScenarioContext): Promise<void> =>
  runAndDisconnect(
    context.connect(),
    "CREATE TABLE app.copy LIKE app.source",
    "INSERT INTO app.copy SELECT * FROM app.source",
  );

/** The rows are small, so their number determines the cost. */
async function createMillionRows(context: StatementScenarioContext): Promise<void> {
  await context.primary.sql(
    "CREATE TABLE IF NOT EXISTS app.million (id INT PRIMARY KEY, paid INT, v CHAR(100))",
  );
  const count = context.megabytes * 3_500;
  await context.primary.sql(
    `REPLACE INTO app.million ${buildSequenceCte(count)} SELECT /*+ SET_VAR(cte_max_recursion_depth = 10000000) */ i, 0, 'x' FROM n`,
    600_000,
  );
}
const updateAll = "UPDATE app.million SET paid = paid + 1, v = REPEAT('y', 100)";

/** Opens so many short-lived connections that most of them wait for the server to accept them. */
async function runConnectionStorm(context: StatementScenarioContext): Promise<void> {
  let refused = 0;
  const connectAndQuery = async (): Promise<void> => {
    const session = await context.primary.connect(20_000, false);
    await session.query("SELECT 1").finally(() => session.destroy());
  };
  for (let second = 0; second < 5; second++)
    await Promise.all([
      sleep(1_000),
      ...Array.from({ length: 1_000 }, () => connectAndQuery().catch(() => (refused += 1))),
    ]);
  if (refused > 500) throw new Error(`${refused} of 5000 connections failed`);
}

async function leaveXaPrepared(context: StatementScenarioContext): Promise<void> {
  await runAndDisconnect(
    context.connect(),
    "XA START 'left'",
    "INSERT INTO app.source (n) VALUES (0)",
    "XA END 'left'",
    "XA PREPARE 'left'",
  );
  await sleep(context.lockHoldMs);
  await context.primary.sql("XA COMMIT 'left'");
}

/** Requests a switchover during a long statement. The switchover must wait for the statement to finish. */
async function switchover(context: StatementScenarioContext): Promise<void> {
  const update = runAndDisconnect(context.connect(), updateAll).then(
    () => undefined,
    (error: unknown) => error,
  );
  await sleep(1_500);
  const requestSwitchover = (): Promise<number> =>
    context.cluster.requestSwitchover(context.primary, undefined, { spare: true });
  if ((await requestSwitchover()) !== 409) throw new Error("the primary did not wait for the UPDATE");
  while ((await requestSwitchover()) !== 200) await sleep(500);
  const updateError = await update;
  if (updateError !== undefined)
    throw new Error("the switchover interrupted the UPDATE", { cause: updateError });
}

/** Partitions the primary from its peers, but not from its clients, during a large commit (I2, I7). */
async function partitionDuringCommit(context: StatementScenarioContext): Promise<void> {
  const { cluster, primary } = context;
  const answer = largeInsert(context).then(
    () => "OK",
    () => "an error",
  );
  await waitUntil(
    "the large commit to start",
    async () => (await primary.status()).writesBlocked !== undefined,
    { limitMs: 120_000 },
  );
  const others = cluster.members.filter((member) => member !== primary);
  await partitionFromPeers(
    primary.veth,
    others.map(({ veth }) => veth),
  );
  try {
    const serves = (member: FaultTestMember): Promise<boolean> => member.servesPrimary().catch(() => false);
    await waitUntil("the primary's lease to expire", async () => !(await serves(primary)), {
      limitMs: 2_000,
    });
    const isOther = async (): Promise<boolean> => (await Promise.all(others.map(serves))).includes(true);
    await waitUntil("another primary", isOther, { limitMs: 20_000 });
  } finally {
    await healPartition(primary.veth);
  }
  if ((await answer) === "OK")
    throw new Error("the client received OK for a commit that only the former primary has");
}

export const BLOCKING_STATEMENT_SCENARIOS: Readonly<Record<string, BlockingStatementScenario>> = {
  "insert-select": { prepare: (context) => fillSourceTable(context, context.megabytes), run: largeInsert },
  "insert-select-slow-disk": {
    prepare: (context) => fillSourceTable(context, context.megabytes),
    run: largeInsert,
    commitWriteSeconds: 15,
  },
  "update-million": {
    prepare: createMillionRows,
    run: (context) => runAndDisconnect(context.connect(), updateAll),
  },
  "delete-all": { run: (context) => runAndDisconnect(context.connect(), "DELETE FROM app.million") },
  "alter-copy": {
    run: (context) =>
      runAndDisconnect(context.connect(), "ALTER TABLE app.source MODIFY v VARCHAR(1100), ALGORITHM=COPY"),
  },
  "add-index": {
    run: (context) => runAndDisconnect(context.connect(), "CREATE INDEX by_v ON app.source (n, v(100))"),
  },
  "read-lock": { run: holdLock("root", "FLUSH TABLES WITH READ LOCK", "UNLOCK TABLES") },
  "lock-tables": { run: holdLock("connect", "LOCK TABLES source WRITE", "UNLOCK TABLES") },
  "lock-instance": { run: holdLock("root", "LOCK INSTANCE FOR BACKUP", "UNLOCK INSTANCE") },
  "get-lock": { run: holdLock("connect", "SELECT GET_LOCK('nightly', 1)", "SELECT RELEASE_LOCK('nightly')") },
  "xa-left": { run: leaveXaPrepared },
  connections: { run: runConnectionStorm },
  switchover: { prepare: createMillionRows, run: switchover, maxElections: 1 },
  "cut-off": {
    prepare: (context) => fillSourceTable(context, context.megabytes),
    run: partitionDuringCommit,
    maxElections: 5,
  },
};

export const ROOT_ACCOUNT = TEST_MYSQL_ACCOUNTS.root;
