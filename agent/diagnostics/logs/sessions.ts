/**
 * Attributes entries of the general log to accounts. The log names the account only at login, and any
 * statement can contain lines that look like a login or a logout. So the log alone never renames or ends a
 * session: the process list has to confirm it.
 */
import { isSessionOfUser, resolveSessionUser } from "../../../api/mysql/binlogAccount";
import type { SqlBatchRunner } from "../../member/control";
import type { QueryLogEntry } from "./entry";

const QUERY_TIMEOUT_MS = 5_000;
/** The largest `max_connections`. */
const MAX_SESSIONS = 100_000;
const LOGIN = /^(.{0,96})@([^\s@]*) on /s;

interface Client {
  readonly user: string;
  readonly host: string;
}

interface Session {
  readonly client: Client;
  readonly isAccountAmbiguous: boolean;
}

type ProcessList = ReadonlyMap<number, Client>;

interface ServerState {
  readonly startedAtMs: number;
  readonly processList: ProcessList;
}

/** Both tables are filled even with `performance_schema=OFF`. */
async function readServerState({ runBatch }: SqlBatchRunner): Promise<ServerState> {
  const [rows = [], [status] = []] = await runBatch(
    [
      "SELECT id id, user user, host host FROM information_schema.processlist WHERE user <> 'unauthenticated user'",
      "SELECT UNIX_TIMESTAMP() - variable_value started FROM performance_schema.global_status WHERE variable_name = 'Uptime'",
    ],
    QUERY_TIMEOUT_MS,
  );
  const processList = new Map<number, Client>();
  for (const { id, user, host } of rows)
    processList.set(Number(id), { user: String(user), host: String(host).replace(/:\d+$/, "") });
  return { startedAtMs: Number(status?.["started"]) * 1_000, processList };
}

export const isLoginAttempt = ({ command, text }: QueryLogEntry): boolean =>
  (command === "Connect" || command === "Change user") && LOGIN.test(text);

export class GeneralLogSessionTracker {
  private readonly sessions = new Map<number, Session>();
  /** Sessions that were missing from the last process list. The log may still hold unread entries of theirs. */
  private endedSessions = new Set<number>();
  private startedAtMs: number;
  /** A server start that the log has not reached yet. Connection ids are reused from there on. */
  private pendingStart: ServerState | undefined;

  private constructor(
    private readonly mysqld: SqlBatchRunner,
    server: ServerState,
  ) {
    this.startedAtMs = server.startedAtMs;
    this.pendingStart = server;
  }

  /** @throws the server's error */
  static async open(mysqld: SqlBatchRunner): Promise<GeneralLogSessionTracker> {
    return new GeneralLogSessionTracker(mysqld, await readServerState(mysqld));
  }

  /** Adds user and host. `isCaughtUp`: these entries reach the end of the log. Never rejects. */
  async addAccounts(entries: readonly QueryLogEntry[], isCaughtUp: boolean): Promise<QueryLogEntry[]> {
    const connected = entries.some(isLoginAttempt) ? await this.readProcessList() : undefined;
    const attributed = entries.map((entry) => {
      this.applyPendingStart(entry);
      return this.attributeEntry(entry, this.pendingStart ? undefined : connected?.get(entry.thread));
    });
    if (isCaughtUp || this.sessions.size >= MAX_SESSIONS) {
      for (const id of this.endedSessions) this.sessions.delete(id);
      this.endedSessions.clear();
    }
    if (connected) this.endedSessions = new Set([...this.sessions.keys()].filter((id) => !connected.has(id)));
    return attributed;
  }

  /** Entries that have been read are printed even if mysqld has gone away since. */
  private async readProcessList(): Promise<ProcessList | undefined> {
    const server = await readServerState(this.mysqld).catch(() => undefined);
    if (server !== undefined && server.startedAtMs !== this.startedAtMs) {
      this.startedAtMs = server.startedAtMs;
      this.pendingStart = server;
    }
    return server?.processList;
  }

  private applyPendingStart({ time }: QueryLogEntry): void {
    if (this.pendingStart === undefined || Date.parse(time) < this.pendingStart.startedAtMs) return;
    this.sessions.clear();
    this.endedSessions.clear();
    for (const [id, { user, host }] of this.pendingStart.processList)
      this.sessions.set(id, { client: { user: resolveSessionUser(user), host }, isAccountAmbiguous: false });
    this.pendingStart = undefined;
  }

  private attributeEntry(entry: QueryLogEntry, listed: Client | undefined): QueryLogEntry {
    const [, user, host = ""] = (isLoginAttempt(entry) && LOGIN.exec(entry.text)) || [];
    if (user !== undefined) {
      this.endedSessions.delete(entry.thread);
      this.sessions.set(entry.thread, applyLogin(this.sessions.get(entry.thread), { user, host }, listed));
    }
    const { client, isAccountAmbiguous = false } = this.sessions.get(entry.thread) ?? {};
    const isRejected = user !== undefined && !isSessionOfUser(user, client?.user ?? "");
    const mayBeContinuation = entry.mayBeContinuation || isAccountAmbiguous || isRejected;
    return { ...entry, ...client, mayBeContinuation };
  }
}

/**
 * `logged`: the client that a login entry names. `listed`: the one in the process list, if still connected. A session
 * keeps its user when the gateway moves it to that user's streaming account.
 */
function applyLogin(known: Session | undefined, logged: Client, listed: Client | undefined): Session {
  const user = resolveSessionUser(logged.user, known ? [known.client.user] : []);
  if (listed && isSessionOfUser(listed.user, user))
    return { client: { user, host: listed.host }, isAccountAmbiguous: false };
  if (known === undefined) return { client: { ...logged, user }, isAccountAmbiguous: listed !== undefined };
  if (known.client.user === user) return known;
  const isConfirmed = listed !== undefined && isSessionOfUser(listed.user, known.client.user);
  return { client: known.client, isAccountAmbiguous: !isConfirmed };
}
