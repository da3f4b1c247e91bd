/**
 * A switchover target accepts client logins early, and holds each before its first statement until it is
 * writable (protocol.md, Preparing a switchover). Rejected clients would keep retrying, and their TLS
 * handshakes would compete with the promotion for CPU.
 *
 * This blocks the same accounts as `offline_mode`. `init_connect` waits for a lock that the agent holds, and
 * then disconnects the client unless the agent has cleared the setting. A dead or stalled agent therefore
 * admits no one.
 */
import { quoteStandardString } from "../../../api/mysql/quote";
import { createSerialQueue } from "../../runtime/serialQueue";
import type { MysqlSession } from "../connections/session";
import { buildFailIfSql } from "../sql";

/**
 * Longer than the primary takes to repoint the members and close to clients
 * (agent/raft/core/prepareSwitchover.ts).
 */
const HOLD_MS = 1_500;
const QUERY_TIMEOUT_MS = 1_000;

const LOCK = "'porpoise.logins'";
const MARK = "/* porpoise holds logins */";
export const LOGINS_HELD_SQL_CONDITION = `@@global.init_connect LIKE '${MARK}%'`;
const INIT_CONNECT = `${MARK} DO GET_LOCK(${LOCK}, 2), RELEASE_LOCK(${LOCK}); ${buildFailIfSql(LOGINS_HELD_SQL_CONDITION)}`;

/**
 * Replaces the statement with this mark in `init_connect`, or removes it if `statement` is empty. The statement must
 * contain no quote or semicolon. While a switchover holds logins, its own statement has to stay in front (I5).
 */
export function buildSetInitConnectPrefixSql(mark: string, statement: string): string {
  const others = `REGEXP_REPLACE(@@global.init_connect, '/[*] ${mark} [*]/[^;]*;', '')`;
  if (statement === "") return `SET GLOBAL init_connect=${others}`;
  return `SET GLOBAL init_connect=CONCAT(IF(${LOGINS_HELD_SQL_CONDITION}, '', '/* ${mark} */ ${statement};'), ${others})`;
}

/** A user's own `init_connect` is never replaced. In that case clients are rejected instead of held. */
const MAY_HOLD = `SELECT IF(@@global.init_connect = '', GET_LOCK(${LOCK}, 0), 0) may`;
const HOLD = [`SET GLOBAL init_connect=${quoteStandardString(INIT_CONNECT)}`, "SET GLOBAL offline_mode=OFF"];
const UNLOCK = `DO RELEASE_LOCK(${LOCK})`;
const RELEASE = ["SET GLOBAL init_connect=''", UNLOCK];

export class SwitchoverLoginHold {
  /** The state is unknown after a failed step, or if a previous agent may have held logins. */
  private state: "free" | "held" | "unknown" = "free";
  private expiryTimer: NodeJS.Timeout | undefined;
  private readonly serialise = createSerialQueue();
  private optionsBeingSet = 0;

  constructor(private readonly session: () => Pick<MysqlSession, "row" | "batch">) {}

  get areHeld(): boolean {
    return this.state === "held";
  }

  /** Call this when the agent adopts a running mysqld. */
  markUnknown(): void {
    this.state = "unknown";
  }

  /** Temporarily replaces `offline_mode`, which must be on. @throws the server's error */
  hold(): Promise<void> {
    return this.serialise(async () => {
      if (this.state !== "free" || this.optionsBeingSet > 0) return;
      this.state = "unknown";
      this.expiryTimer = setTimeout(() => void this.rejectClients().catch(() => undefined), HOLD_MS).unref();
      const may = Number((await this.session().row(MAY_HOLD, QUERY_TIMEOUT_MS))["may"]) === 1;
      if (may) await this.session().batch(HOLD, QUERY_TIMEOUT_MS);
      this.state = may ? "held" : "free";
    });
  }

  /**
   * `open` must run the given statements after its own, in one batch on this session, so that held clients
   * continue only if it succeeds. @throws the error of `open` or of the server
   */
  admitClients(open: (then: readonly string[]) => Promise<unknown>): Promise<void> {
    return this.serialise(async () => {
      if (!this.areHeld) {
        await this.endHold();
        await open([]);
        return;
      }
      this.state = "unknown";
      await open(RELEASE);
      clearTimeout(this.expiryTimer);
      this.state = "free";
    });
  }

  /** If logins are held, turns `offline_mode` back on, which disconnects them. @throws the server's error */
  rejectClients(): Promise<void> {
    return this.serialise(() => this.endHold());
  }

  /**
   * Prevents a hold while `set` runs, because setting options also sets `init_connect`. @throws the error of
   * `set` or of the server
   */
  async withHoldSuspended(set: () => Promise<void>): Promise<void> {
    this.optionsBeingSet += 1;
    try {
      await this.rejectClients();
      await set();
    } finally {
      this.optionsBeingSet -= 1;
    }
  }

  private async endHold(): Promise<void> {
    clearTimeout(this.expiryTimer);
    if (this.state === "free") return;
    this.state = "unknown";
    const { held } = await this.session().row(`SELECT ${LOGINS_HELD_SQL_CONDITION} held`, QUERY_TIMEOUT_MS);
    const statements = Number(held) === 1 ? ["SET GLOBAL offline_mode=ON", ...RELEASE] : [UNLOCK];
    await this.session().batch(statements, QUERY_TIMEOUT_MS);
    this.state = "free";
  }
}
