/** Lists and kills sessions for the plugin and the session limits. See docs/adr/0086-sessions-and-root-blocker.md. */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import {
  matchesSessionFilter,
  type KillRequest,
  type KillResponse,
  type SessionList,
} from "../../../api/wire/sessions";
import {
  ER_NO_SUCH_THREAD,
  getMysqlErrorNumber,
  killMysqlConnection,
} from "../../mysqld/connections/session";
import type { MysqldDiagnosticsPort } from "../../member/control";
import { readSessions, type InspectedSessions, type RunStatements } from "./list";
import { EVENTUAL_CONSISTENCY_SQL } from "../../mysqld/sql";

const QUERY_TIMEOUT_MS = 10_000;
/** One round trip for each of thousands of sessions would take too long on an overloaded server. */
const KILL_BATCH_SIZE = 100;

export type SessionSource = Pick<
  MysqldDiagnosticsPort,
  "diagnosticsSession" | "listOwnUsers" | "listStreamingUsers" | "isExcludedLogin"
>;

export class SessionManager {
  constructor(private readonly mysqld: SessionSource) {}

  /** @throws the server's error */
  async list(): Promise<SessionList> {
    const { details: _details, ...list } = await this.inspect();
    const users = this.mysqld.listStreamingUsers();
    const sessions = list.sessions.map((one) => ({ ...one, user: resolveSessionUser(one.user, users) }));
    return { ...list, sessions };
  }

  /** Kills the previewed sessions that still match. @throws Error if mysqld has restarted since the preview */
  async kill({ serverStartedAt, ids, filter }: KillRequest): Promise<KillResponse> {
    const current = await this.inspect();
    if (current.serverStartedAt !== serverStartedAt)
      throw new Error("mysqld has restarted since the preview and reuses the IDs, so nothing was killed");
    const previewed = new Set(ids);
    const killed = current.sessions
      .filter((one) => previewed.has(one.id) && !one.isProtected && matchesSessionFilter(one, filter))
      .map(({ id }) => id);
    // Waiters go first. Otherwise their statements would run as soon as their blocker had gone.
    const remaining = [...killed].reverse();
    while (remaining.length > 0) await killBatch(this.run, remaining.splice(0, KILL_BATCH_SIZE));
    return { killed };
  }

  /** @throws the server's error */
  async inspect(): Promise<InspectedSessions> {
    const own = await this.mysqld.listOwnUsers();
    return readSessions(this.run, (id, user) => own.includes(user) || this.mysqld.isExcludedLogin(id, user));
  }

  /** At any other consistency level, every statement on a new primary of a group would wait for the backlog. */
  readonly run: RunStatements = async (statements) => {
    const all = [EVENTUAL_CONSISTENCY_SQL, ...statements];
    return (await this.mysqld.diagnosticsSession.runBatch(all, QUERY_TIMEOUT_MS)).slice(1);
  };
}

/** A session that has just ended stops the batch, which is then repeated one session at a time. */
async function killBatch(run: RunStatements, ids: readonly number[]): Promise<void> {
  try {
    await run(ids.map((id) => `KILL CONNECTION ${id}`));
  } catch (error) {
    if (getMysqlErrorNumber(error) !== ER_NO_SUCH_THREAD) throw error;
    for (const id of ids) await killMysqlConnection((sql) => run([sql]), id);
  }
}
