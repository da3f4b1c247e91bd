/**
 * Closes and refuses the application's connections to a stale replica (docs/adr/0153). `offline_mode` would also
 * interrupt running statements, and lock out administrators, monitoring and the tools that watch the lag.
 */
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { buildInnodbAgeSql } from "../../../api/mysql/innodbTime";
import { quoteString } from "../../../api/mysql/quote";
import { EXPORTER_USERNAME } from "../../../api/wire/metrics";
import { killMysqlConnection, type MysqlSession, type SqlRow } from "../connections/session";
import { EVENTUAL_CONSISTENCY_SQL } from "../sql";
import { closeSessionsWhenIdle } from "./idleSessions";
import { isBinlogDumpThread, NON_CLIENT_USERNAMES, parseProcesslistRow } from "./processlist";
import {
  buildSetStaleRefusalSql,
  buildStaleRefusal,
  findStaleRefusal,
  type MysqlAccount,
} from "./refusedLogins";

const QUERY_TIMEOUT_MS = 2_000;
/** For this long, a connection is closed only between two requests, which its pool does not notice. */
const IDLE_CLOSE_MS = 1_000;

/** Selects Porpoise's own accounts that `init_connect` applies to. Its exporter cannot read the application's rows. */
const OWN_ACCOUNTS_QUERY = `SELECT user user, host host FROM mysql.user
  WHERE user = ${quoteString(LINK_USERNAME)} OR (user = ${quoteString(EXPORTER_USERNAME)} AND Select_priv = 'N')`;

/** Selects the accounts that administer, monitor or replicate, directly or through a role. */
const MONITOR_ACCOUNTS_QUERY = `WITH RECURSIVE monitors (user, host) AS (
    SELECT user, host FROM mysql.user WHERE 'Y' IN (Process_priv, Repl_client_priv, Repl_slave_priv, Super_priv)
    UNION SELECT to_user, to_host FROM mysql.role_edges JOIN monitors ON from_user = user AND from_host = host)
  SELECT user user, host host FROM monitors`;

/** The last two return nothing while the Performance Schema is off. */
const SESSIONS_QUERIES = [
  "SELECT id Id, user User, host Host, command Command, time seconds FROM information_schema.processlist",
  `SELECT trx_mysql_thread_id id, ${buildInnodbAgeSql("trx_started")} seconds
    FROM information_schema.innodb_trx WHERE trx_isolation_level IN ('REPEATABLE READ', 'SERIALIZABLE')`,
  `SELECT processlist_id id FROM performance_schema.session_connect_attrs
    WHERE attr_name = 'program_name' AND attr_value = 'mysqldump'`,
  `SELECT processlist_id id FROM performance_schema.metadata_locks
    JOIN performance_schema.threads ON thread_id = owner_thread_id
    WHERE lock_type = 'SHARED_READ_ONLY' AND lock_status = 'GRANTED'`,
];

export interface ReaderSession {
  readonly id: number;
  readonly user: string;
  /**
   * The age of its running statement, or of a transaction that keeps one snapshot. Undefined without either, and
   * Infinity for a dump of the data or the binary log, and under LOCK TABLES … READ, whose age MySQL does not report.
   */
  readonly readingSeconds?: number;
}

/** Omits `ownUsers`, and the Unix socket, which no Service leads to. Pure. */
export function selectReaderSessions(
  [processlist = [], transactions = [], dumps = [], locks = []]: readonly (readonly SqlRow[])[],
  ownUsers: readonly string[],
): ReaderSession[] {
  const snapshotSeconds = new Map(transactions.map(({ id, seconds }) => [Number(id), Number(seconds)]));
  for (const { id } of [...locks, ...dumps]) snapshotSeconds.set(Number(id), Infinity);
  const omitted = new Set([...ownUsers, ...NON_CLIENT_USERNAMES]);
  return processlist.flatMap((row) => {
    const client = parseProcesslistRow(row);
    const { id, user, host, command } = client;
    if (omitted.has(user) || host === "localhost" || command === "Killed") return [];
    if (isBinlogDumpThread(client)) return [{ id, user, readingSeconds: Infinity }];
    const statementSeconds = command === "Sleep" ? undefined : Number(row["seconds"]);
    return [{ id, user, readingSeconds: snapshotSeconds.get(id) ?? statementSeconds }];
  });
}

/** Only a read that began before the deadline may finish. MySQL rounds its age down. Pure. */
export const isOverdue = (
  { readingSeconds }: Pick<ReaderSession, "readingSeconds">,
  sinceDeadlineMs: number,
): boolean => readingSeconds === undefined || (readingSeconds + 1) * 1_000 < sinceDeadlineMs;

export interface ReaderEvictionOptions {
  /**
   * Which sessions are closed besides those that exist at the first call. `readers` spares the accounts that can
   * monitor the server.
   */
  readonly newSessions: "none" | "readers" | "all";
  /** Also closes the sessions that are in the middle of a read, and those of the exporter. */
  readonly interruptsReads?: boolean;
  readonly isCancelled: () => boolean;
}

export interface ReaderEviction {
  /** Returns the number of sessions that are still finishing a statement or transaction. @throws the server's error */
  closeSessions(): Promise<number>;
}

export interface StaleReaderGateDependencies {
  readonly session: () => Pick<MysqlSession, "batch">;
  readonly listOwnUsers: () => Promise<readonly string[]>;
  /** Runs a change of `init_connect` while no switchover is using it. */
  readonly changeInitConnect: (change: () => Promise<void>) => Promise<void>;
  readonly log: (text: string, fields: Record<string, unknown>) => void;
}

export class StaleReaderGate {
  /** True at first, because a previous agent may have left a refusal. */
  private mayRefuse = true;

  constructor(private readonly dependencies: StaleReaderGateDependencies) {}

  /**
   * Repeat this call, because accounts change and mysqld may restart. A member that `isCutOff` exempts no account,
   * because any of them may have been withdrawn. @throws the server's error
   */
  async refuse({
    admitsMonitors,
    isCutOff,
  }: Readonly<Record<"admitsMonitors" | "isCutOff", boolean>>): Promise<void> {
    this.mayRefuse = true;
    const [[state] = []] = await this.run(["SELECT @@global.super_read_only readOnly"]);
    const endsWhenWritable = Number(state?.["readOnly"]) === 1;
    const exempt = await this.listAccounts(
      ...(isCutOff ? [] : [OWN_ACCOUNTS_QUERY]),
      ...(admitsMonitors ? [MONITOR_ACCOUNTS_QUERY] : []),
    );
    await this.setRefusal(buildStaleRefusal(exempt, { endsWhenWritable }));
  }

  /** @throws the server's error */
  async admit(): Promise<void> {
    if (!this.mayRefuse) return;
    await this.setRefusal("");
    this.mayRefuse = false;
  }

  createEviction({
    newSessions,
    interruptsReads = false,
    isCancelled,
  }: ReaderEvictionOptions): ReaderEviction {
    const batch = (statements: readonly string[]) =>
      isCancelled() ? Promise.resolve([]) : this.run(statements);
    let first: { readonly ids: ReadonlySet<number>; readonly deadline: number } | undefined;
    let isFinished = false;
    const closeSessions = async (): Promise<number> => {
      if (isFinished) return 0;
      const { ids, deadline } = (first ??= await this.closeIdleSessions(batch));
      const monitors = newSessions === "readers" ? await this.listAccounts(MONITOR_ACCOUNTS_QUERY) : [];
      const sessions = (await this.listSessions({ includesExporter: interruptsReads })).filter(
        ({ id, user }) =>
          ids.has(id) || (newSessions !== "none" && !monitors.some((one) => one.user === user)),
      );
      const overdue = sessions.filter(
        (one) => interruptsReads || isOverdue(one, performance.now() - deadline),
      );
      for (const { id } of overdue) await killMysqlConnection((sql) => batch([sql]), id);
      isFinished = newSessions === "none" && overdue.length === sessions.length;
      // A dump can last for hours.
      return sessions.filter((one) => !overdue.includes(one) && one.readingSeconds !== Infinity).length;
    };
    return { closeSessions };
  }

  private async closeIdleSessions(batch: StaleReaderGate["run"]) {
    const sessions = await this.listSessions();
    const ids = new Set(sessions.map(({ id }) => id));
    const unlocked = new Set(sessions.filter((one) => one.readingSeconds !== Infinity).map(({ id }) => id));
    const limits = { timeoutMs: IDLE_CLOSE_MS, stallTimeoutMs: IDLE_CLOSE_MS };
    // If this fails, as it does without the Performance Schema, the sessions are closed less carefully.
    await closeSessionsWhenIdle({ batch, ownUsers: [] }, limits, (id) => unlocked.has(id)).catch(
      () => undefined,
    );
    this.dependencies.log("closing the connections of a stale replica's readers", { count: ids.size });
    return { ids, deadline: performance.now() };
  }

  private async listSessions({ includesExporter = false } = {}): Promise<ReaderSession[]> {
    const exempt = includesExporter
      ? []
      : (await this.listAccounts(OWN_ACCOUNTS_QUERY)).map(({ user }) => user);
    const ownUsers = await this.dependencies.listOwnUsers();
    return selectReaderSessions(await this.run(SESSIONS_QUERIES), [...ownUsers, ...exempt]);
  }

  private async listAccounts(...queries: readonly string[]): Promise<MysqlAccount[]> {
    const rows = (await this.run(queries)).flat();
    return rows.map(({ user, host }) => ({ user: String(user), host: String(host) }));
  }

  private async setRefusal(refusal: string): Promise<void> {
    const [[row] = []] = await this.run(["SELECT @@global.init_connect present"]);
    if (findStaleRefusal(String(row?.["present"])) === refusal) return;
    await this.dependencies.changeInitConnect(async () => {
      await this.run([buildSetStaleRefusalSql(refusal)]);
    });
  }

  /** In a group, any other consistency level could make even KILL wait for the backlog. */
  private async run(statements: readonly string[]): Promise<readonly (readonly SqlRow[])[]> {
    const all = [EVENTUAL_CONSISTENCY_SQL, ...statements];
    return (await this.dependencies.session().batch(all, QUERY_TIMEOUT_MS)).slice(1);
  }
}
