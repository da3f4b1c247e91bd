/** Reads the sessions and their lock waits. The number of rows grows linearly with the number of sessions. */
import type { Session, SessionList } from "../../../api/wire/sessions";
import { parseProcesslistRow, selectClientSessions } from "../../mysqld/clients/processlist";
import type { SqlRow } from "../../mysqld/connections/session";
import { groupBy } from "../../../utils/groupBy";
import {
  arrangeAsTree,
  findMetadataLockWaits,
  findRowLockWaits,
  groupRowLockQueues,
  type LockWaits,
} from "./lockWaits";

export type RunStatements = (statements: readonly string[]) => Promise<readonly (readonly SqlRow[])[]>;

/** Both values are as of the statement's start, so their difference does not vary. */
const SERVER = `SELECT UNIX_TIMESTAMP() now, UNIX_TIMESTAMP() - variable_value started, @@performance_schema enabled
  FROM performance_schema.global_status WHERE variable_name = 'Uptime'`;

const TRANSACTIONS = `SELECT trx_id trx, trx_mysql_thread_id id, UNIX_TIMESTAMP(trx_started) started,
  trx_requested_lock_id requested FROM information_schema.innodb_trx ORDER BY trx_wait_started, trx_started`;

const THREADS = `SELECT thread_id thread, processlist_id id FROM performance_schema.threads WHERE processlist_id > 0`;

const STATEMENTS = `SELECT thread_id thread, digest, LEFT(sql_text, 500) text
  FROM performance_schema.events_statements_current WHERE nesting_event_level = 0`;

/** Selects the locks on every object for which a request is pending, in one scan. */
const CONTENDED_METADATA_LOCKS = `SELECT * FROM (
    SELECT owner_thread_id thread, object_type, CONCAT_WS('.', object_schema, object_name) name, lock_type, lock_status,
      MAX(lock_status = 'PENDING') OVER (PARTITION BY object_type, object_schema, object_name) contended
    FROM performance_schema.metadata_locks WHERE lock_status IN ('GRANTED', 'PENDING')) locks WHERE contended`;

/**
 * data_lock_waits pairs each waiter with all those ahead of it, so only the head of each queue is looked up.
 * Its blocking_thread_id is unusable: for a newly inserted row, it names the first waiter instead.
 */
const buildRowLockQuery = (threads: readonly number[]): string =>
  `SELECT requesting_thread_id thread, blocking_engine_transaction_id blocker
  FROM performance_schema.data_lock_waits FORCE INDEX (requesting_thread_id) WHERE requesting_thread_id IN (${threads.join(", ")})`;
/** Each lookup visits every transaction. */
const MAX_ROW_LOCK_QUEUES = 100;

/** @param isOwn whether Porpoise opened the session. @throws the server's error */
export async function readSessions(
  run: RunStatements,
  isOwn: (id: number, user: string) => boolean,
): Promise<SessionList> {
  const [server = [], list = [], transactions = [], threads = [], statements = [], locks = []] = await run([
    SERVER,
    "SHOW PROCESSLIST",
    TRANSACTIONS,
    THREADS,
    STATEMENTS,
    CONTENDED_METADATA_LOCKS,
  ]);
  const { now, started, enabled } = server[0] ?? {};
  const ids = new Map(threads.map(({ thread, id }) => [Number(thread), Number(id)]));
  const transactionById = new Map(transactions.map((row) => [Number(row["id"]), row]));
  const statementById = new Map(statements.map((row) => [ids.get(Number(row["thread"])), row]));
  const sessions = list
    .map((row) => {
      const id = Number(row["Id"]);
      const details = { transaction: transactionById.get(id), statement: statementById.get(id) };
      const isAgentSession = isOwn(id, String(row["User"]));
      return parseSession(row, { ...details, nowSeconds: Number(now), isAgentSession });
    })
    .sort((a, b) => (b.ageSeconds ?? b.seconds) - (a.ageSeconds ?? a.seconds) || a.id - b.id);
  const waits = new Map([
    ...parseMetadataLockWaits(locks, ids, sessions),
    ...(await readRowLockWaits(run, transactions, ids)),
  ]);
  return {
    serverStartedAt: Number(started),
    sessions: arrangeAsTree(addLockWaits(sessions, waits)),
    hasPerformanceSchema: Number(enabled) === 1,
  };
}

interface SessionDetails {
  readonly transaction: SqlRow | undefined;
  readonly statement: SqlRow | undefined;
  readonly nowSeconds: number;
  readonly isAgentSession: boolean;
}

const toText = (value: unknown): string | undefined => (typeof value === "string" ? value : undefined);

function parseSession(
  row: SqlRow,
  { transaction, statement = {}, nowSeconds, isAgentSession }: SessionDetails,
): Session {
  const session = parseProcesslistRow(row);
  const isProtected = isAgentSession || selectClientSessions([session], []).length === 0;
  const isRunning = session.command !== "Sleep";
  // An applier's time is that of its source's clock, and can be negative.
  const seconds = Math.max(0, Number(row["Time"]));
  const transactionStartedAt = transaction && Number(transaction["started"]);
  const isActive = isRunning || transaction !== undefined;
  const text = toText(statement["text"]) ?? toText(row["Info"]);
  return {
    ...session,
    seconds,
    transactionStartedAt,
    ageSeconds: isActive ? Math.max(seconds, nowSeconds - (transactionStartedAt ?? nowSeconds)) : undefined,
    digest: isRunning ? toText(statement["digest"]) : undefined,
    // Porpoise's own statements can contain password hashes.
    statement: isActive && !isProtected ? text : undefined,
    depth: 0,
    isProtected,
  };
}

/** Session IDs by thread ID of the Performance Schema. */
type SessionIds = ReadonlyMap<number, number>;

function parseMetadataLockWaits(
  rows: readonly SqlRow[],
  ids: SessionIds,
  oldestFirst: readonly Session[],
): LockWaits {
  const byId = new Map(
    groupBy(rows, ({ thread }) => thread).map((all) => [ids.get(Number(all[0]["thread"])), all]),
  );
  return findMetadataLockWaits(
    oldestFirst.flatMap(({ id }) =>
      (byId.get(id) ?? []).map((row) => ({
        id,
        objectType: String(row["object_type"]),
        objectName: String(row["name"]),
        lockType: String(row["lock_type"]),
        isGranted: row["lock_status"] === "GRANTED",
      })),
    ),
  );
}

async function readRowLockWaits(
  run: RunStatements,
  transactions: readonly SqlRow[],
  ids: SessionIds,
): Promise<LockWaits> {
  const queues = groupRowLockQueues(transactions);
  const heads = new Set(queues.slice(0, MAX_ROW_LOCK_QUEUES).map(([first]) => first));
  const threads = [...ids].flatMap(([thread, id]) => (heads.has(id) ? [thread] : []));
  const [rows = []] = threads.length === 0 ? [] : await run([buildRowLockQuery(threads)]);
  // A prepared XA transaction has the session ID 0.
  const idByTransaction = new Map(transactions.map(({ trx, id }) => [String(trx), Number(id)]));
  const toIds = (trx: unknown): number[] => [idByTransaction.get(String(trx)) ?? 0].filter((id) => id > 0);
  const blockers = groupBy(rows, ({ thread }) => thread).map(
    (all) => [ids.get(Number(all[0]["thread"])) ?? 0, all.flatMap(({ blocker }) => toIds(blocker))] as const,
  );
  return findRowLockWaits(queues, new Map(blockers));
}

/** Drops the protected sessions that take no part in a lock wait. */
function addLockWaits(sessions: readonly Session[], waits: LockWaits): Session[] {
  const blockers = new Set([...waits.values()].map(({ blockedBy }) => blockedBy));
  return sessions
    .filter(({ id, isProtected }) => !isProtected || waits.has(id) || blockers.has(id))
    .map((session) => ({
      ...session,
      ...waits.get(session.id),
      // LOCK TABLES and GET_LOCK() hold their locks without a transaction.
      ageSeconds: session.ageSeconds ?? (blockers.has(session.id) ? session.seconds : undefined),
    }));
}
