/** Lists and kills sessions for the plugin. See docs/adr/0086-sessions-and-root-blocker.md. */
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
import { readSessions, type RunStatements } from "./list";
import { EVENTUAL_CONSISTENCY_SQL } from "../../mysqld/sql";

const QUERY_TIMEOUT_MS = 10_000;
/** One round trip for each of thousands of sessions would take too long on an overloaded server. */
const KILL_BATCH_SIZE = 100;

export type SessionSource = Pick<
  MysqldDiagnosticsPort,
  "diagnosticsSession" | "listOwnUsers" | "isExcludedLogin"
>;

export class SessionManager {
  constructor(private readonly mysqld: SessionSource) {}

  /** @throws the server's error */
  async list(): Promise<SessionList> {
    return this.read(await this.connect());
  }

  /** Kills the previewed sessions that still match. @throws Error if mysqld has restarted since the preview */
  async kill({ serverStartedAt, ids, filter }: KillRequest): Promise<KillResponse> {
    const run = await this.connect();
    const current = await this.read(run);
    if (current.serverStartedAt !== serverStartedAt)
      throw new Error("mysqld has restarted since the preview and reuses the IDs, so nothing was killed");
    const previewed = new Set(ids);
    const killed = current.sessions
      .filter((one) => previewed.has(one.id) && !one.isProtected && matchesSessionFilter(one, filter))
      .map(({ id }) => id);
    // Waiters go first. Otherwise their statements would run as soon as their blocker had gone.
    const remaining = [...killed].reverse();
    while (remaining.length > 0) await killBatch(run, remaining.splice(0, KILL_BATCH_SIZE));
    return { killed };
  }

  private async read(run: RunStatements): Promise<SessionList> {
    const own = await this.mysqld.listOwnUsers();
    return readSessions(run, (id, user) => own.includes(user) || this.mysqld.isExcludedLogin(id, user));
  }

  private async connect(): Promise<RunStatements> {
    const { diagnosticsSession: session } = this.mysqld;
    // Otherwise, every statement on a new primary of a group would wait for the backlog.
    await session.runBatch([EVENTUAL_CONSISTENCY_SQL], QUERY_TIMEOUT_MS);
    return (statements) => session.runBatch(statements, QUERY_TIMEOUT_MS);
  }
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
