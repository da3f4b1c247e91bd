/**
 * Determines whether each login attempt succeeded. The general log records an attempt before MySQL checks it, and
 * most refusals leave no further entry: a locked account, a connection limit, `offline_mode` or an unknown database.
 * So only evidence of an established session counts as success.
 */
import { isSessionOfUser } from "../../../api/mysql/binlogAccount";
import type { SqlBatchRunner } from "../../member/control";
import type { QueryLogEntry } from "./entry";
import { isLoginAttempt } from "./sessions";

const QUERY_TIMEOUT_MS = 5_000;
/** ER_SERVER_NEW_ABORTING_CONNECTION, which is a warning if `init_connect` failed. */
const INIT_CONNECT_FAILURES = `SELECT thread_id id, UNIX_TIMESTAMP(logged) at FROM performance_schema.error_log
  WHERE error_code = 'MY-013130' AND data LIKE '%(init_connect command failed%'`;
const UNKNOWN_REASON = "MySQL refused the login, or the client left before its first command";
/** The parser holds back the last entry until a read finds nothing new. */
const READS_TO_REACH_END = 2;

interface Attempt {
  readonly entry: QueryLogEntry;
  /** A command followed that is not a statement of `init_connect`. It may come from a routine that it calls. */
  hasCommands: boolean;
  /** MySQL's message, if it logged one. */
  refusal?: string;
  /** The connection was in an earlier process list. */
  wasListed?: boolean;
  /** When the connection was found to be gone, and how often the log has been read to its end since. */
  gone?: { readonly atMs: number; reads: number };
}

export class LoginOutcomeTracker {
  /** By connection id. */
  private readonly attempts = new Map<number, Attempt>();
  private initConnect = "";

  constructor(private readonly mysqld: SqlBatchRunner) {}

  /** Marks the attempts, and adds a `Login` entry for each outcome that is known by now. Never rejects. */
  async addOutcomes(entries: readonly QueryLogEntry[], isCaughtUp: boolean): Promise<QueryLogEntry[]> {
    if (this.attempts.size === 0 && !entries.some(isLoginAttempt)) return [...entries];
    const connected = await this.readConnections();
    const marked = entries.flatMap((entry) => this.record(entry));
    const lastMs = Date.parse(entries.at(-1)?.time ?? "");
    const ended: Attempt[] = [];
    for (const attempt of this.attempts.values()) {
      const listed = connected?.get(attempt.entry.thread);
      if (attempt.gone) {
        if (isCaughtUp) attempt.gone.reads += 1;
        if (attempt.gone.reads >= READS_TO_REACH_END || lastMs > attempt.gone.atMs) ended.push(attempt);
      } else if (listed === undefined) attempt.gone = { atMs: Date.now(), reads: 0 };
      else if (isEstablished(attempt, listed)) marked.push(this.conclude(attempt));
      else attempt.wasListed = true;
    }
    return [...marked, ...(await this.concludeEnded(ended))];
  }

  private async concludeEnded(ended: readonly Attempt[]): Promise<QueryLogEntry[]> {
    const failures = ended.some(({ hasCommands }) => hasCommands) ? await this.readInitConnectFailures() : [];
    return ended.map((attempt) => {
      const { thread, time } = attempt.entry;
      const hasFailed = failures.some(({ id, atMs }) => id === thread && atMs >= Date.parse(time));
      return this.conclude(attempt, hasFailed ? "init_connect failed" : describeFailure(attempt));
    });
  }

  private record(entry: QueryLogEntry): QueryLogEntry[] {
    const { thread, command, text, mayBeContinuation } = entry;
    const attempt = this.attempts.get(thread);
    if (isLoginAttempt(entry)) {
      // Only an established session can change its user. Otherwise mysqld has restarted and reused the id.
      const earlier = attempt
        ? [this.conclude(attempt, command === "Change user" ? undefined : describeFailure(attempt))]
        : [];
      this.attempts.set(thread, { entry, hasCommands: false });
      return [...earlier, { ...entry, outcome: "attempted" }];
    }
    if (attempt === undefined) return [entry];
    if (command === "Quit") return [this.conclude(attempt), entry];
    if (
      /^(Connect|Change user)$/.test(command) ||
      (command === "Init DB" && text.startsWith("Access denied"))
    ) {
      if (!mayBeContinuation) attempt.refusal = text;
    } else if (command !== "Query" || !this.initConnect.includes(text)) attempt.hasCommands = true;
    return [entry];
  }

  private conclude({ entry }: Attempt, failure?: string): QueryLogEntry {
    this.attempts.delete(entry.thread);
    return {
      ...entry,
      command: "Login",
      outcome: failure === undefined ? "succeeded" : "failed",
      text: failure ?? "",
    };
  }

  /** Returns undefined if mysqld does not respond. The attempts are then judged by the log alone. */
  private async readConnections(): Promise<Map<number, { user: string; command: string }> | undefined> {
    const queries = [
      "SELECT id id, user user, command command FROM information_schema.processlist",
      "SELECT @@global.init_connect statements",
    ];
    const [rows, [option] = []] = await this.mysqld.runBatch(queries, QUERY_TIMEOUT_MS).catch(() => []);
    if (option) this.initConnect = String(option["statements"]);
    return (
      rows &&
      new Map(
        rows.map(({ id, user, command }) => [Number(id), { user: String(user), command: String(command) }]),
      )
    );
  }

  private async readInitConnectFailures(): Promise<{ id: number; atMs: number }[]> {
    const [rows = []] = await this.mysqld.runBatch([INIT_CONNECT_FAILURES], QUERY_TIMEOUT_MS).catch(() => []);
    return rows.map(({ id, at }) => ({ id: Number(id), atMs: Number(at) * 1_000 }));
  }
}

/** A running statement may belong to `init_connect`, which ends long before the next poll. */
const isEstablished = (
  { entry, wasListed, hasCommands }: Attempt,
  listed: { user: string; command: string },
): boolean =>
  isSessionOfUser(listed.user, entry.user ?? "") &&
  (listed.command === "Sleep" || (wasListed === true && hasCommands));

const describeFailure = ({ hasCommands, refusal }: Attempt): string | undefined =>
  hasCommands ? undefined : (refusal ?? UNKNOWN_REASON);
