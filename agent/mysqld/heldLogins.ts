/**
 * A switchover target accepts client logins early, and holds each before its first statement until it is
 * writable (protocol.md, Preparing a switchover). Rejected clients would keep retrying, and their TLS
 * handshakes would compete with the promotion for CPU.
 *
 * This blocks the same accounts as `offline_mode`. `init_connect` waits for a lock that the agent holds, and
 * then disconnects the client unless the agent has cleared the setting. A dead or stalled agent therefore
 * admits no one.
 */
import { oneAtATime } from "../oneAtATime";
import type { Session } from "./session";
import { failsIf } from "./sql";

/**
 * Longer than the primary takes to repoint the members and close to clients
 * (agent/raft/prepareSwitchover.ts).
 */
const HOLD_MS = 1_500;
const LIMIT_MS = 1_000;

const LOCK = "'porpoise.logins'";
const MARK = "/* porpoise holds logins */";
export const ARE_HELD = `@@global.init_connect LIKE '${MARK}%'`;
const AT_LOGIN = `${MARK} DO GET_LOCK(${LOCK}, 2), RELEASE_LOCK(${LOCK}); ${failsIf(ARE_HELD)}`;

/** A user's own `init_connect` is never replaced. In that case clients are rejected instead of held. */
const MAY_HOLD = `SELECT IF(@@global.init_connect = '', GET_LOCK(${LOCK}, 0), 0) may`;
const HOLD = [`SET GLOBAL init_connect='${AT_LOGIN.replaceAll("'", "''")}'`, "SET GLOBAL offline_mode=OFF"];
const UNLOCK = `DO RELEASE_LOCK(${LOCK})`;
const TAKE_BACK = ["SET GLOBAL init_connect=''", UNLOCK];

export class HeldLogins {
  /** The state is unknown after a failed step, or if a previous agent may have held logins. */
  private state: "free" | "held" | "unknown" = "free";
  private limit: NodeJS.Timeout | undefined;
  private readonly inTurn = oneAtATime();
  private optionsBeingSet = 0;

  constructor(private readonly session: () => Pick<Session, "row" | "batch">) {}

  get areHeld(): boolean {
    return this.state === "held";
  }

  /** Call this when the agent adopts a running mysqld. */
  takeOver(): void {
    this.state = "unknown";
  }

  /** Temporarily replaces `offline_mode`, which must be on. @throws the server's error */
  hold(): Promise<void> {
    return this.inTurn(async () => {
      if (this.state !== "free" || this.optionsBeingSet > 0) return;
      this.state = "unknown";
      this.limit = setTimeout(() => void this.turnAway().catch(() => undefined), HOLD_MS).unref();
      const may = Number((await this.session().row(MAY_HOLD, LIMIT_MS))["may"]) === 1;
      if (may) await this.session().batch(HOLD, LIMIT_MS);
      this.state = may ? "held" : "free";
    });
  }

  /**
   * `open` must run the given statements after its own, in one batch on this session, so that held clients
   * continue only if it succeeds. @throws the error of `open` or of the server
   */
  letIn(open: (then: readonly string[]) => Promise<unknown>): Promise<void> {
    return this.inTurn(async () => {
      if (!this.areHeld) {
        await this.end();
        await open([]);
        return;
      }
      this.state = "unknown";
      await open(TAKE_BACK);
      clearTimeout(this.limit);
      this.state = "free";
    });
  }

  /** If logins are held, turns `offline_mode` back on, which disconnects them. @throws the server's error */
  turnAway(): Promise<void> {
    return this.inTurn(() => this.end());
  }

  /**
   * Prevents a hold while `set` runs, because setting options also sets `init_connect`. @throws the error of
   * `set` or of the server
   */
  async notDuring(set: () => Promise<void>): Promise<void> {
    this.optionsBeingSet += 1;
    try {
      await this.turnAway();
      await set();
    } finally {
      this.optionsBeingSet -= 1;
    }
  }

  private async end(): Promise<void> {
    clearTimeout(this.limit);
    if (this.state === "free") return;
    this.state = "unknown";
    const { held } = await this.session().row(`SELECT ${ARE_HELD} held`, LIMIT_MS);
    const statements = Number(held) === 1 ? ["SET GLOBAL offline_mode=ON", ...TAKE_BACK] : [UNLOCK];
    await this.session().batch(statements, LIMIT_MS);
    this.state = "free";
  }
}
