/**
 * The successor of a planned hand-over lets clients log in early, and holds them before their first statement
 * until it is open (protocol.md, Preparing a switchover). Refused ones would try again and again, each time with
 * a TLS handshake on the cores that the promotion needs.
 *
 * It is as closed as with `offline_mode`, and to the same accounts: `init_connect` waits for a lock of the
 * agent, and then cuts the client off unless the agent has taken it back. So an agent that dies or hangs lets
 * nobody in.
 */
import { oneAtATime } from "../oneAtATime";
import type { Session } from "./session";
import { failsIf } from "./sql";

/** Longer than the leader waits for members to turn and its gate to close (agent/raft/turnAhead.ts). */
const HOLD_MS = 1_500;
const LIMIT_MS = 1_000;

const LOCK = "'porpoise.logins'";
const MARK = "/* porpoise holds logins */";
/** An expression. */
export const ARE_HELD = `@@global.init_connect LIKE '${MARK}%'`;
const AT_LOGIN = `${MARK} DO GET_LOCK(${LOCK}, 2), RELEASE_LOCK(${LOCK}); ${failsIf(ARE_HELD)}`;

/** The user's own `init_connect` stays as it is: then clients are refused. */
const MAY_HOLD = `SELECT IF(@@global.init_connect = '', GET_LOCK(${LOCK}, 0), 0) may`;
const HOLD = [`SET GLOBAL init_connect='${AT_LOGIN.replaceAll("'", "''")}'`, "SET GLOBAL offline_mode=OFF"];
const UNLOCK = `DO RELEASE_LOCK(${LOCK})`;
const TAKE_BACK = ["SET GLOBAL init_connect=''", UNLOCK];

export class HeldLogins {
  /** Unknown: a step has failed, or an agent before this one may have held them. */
  private state: "free" | "held" | "unknown" = "free";
  private limit: NodeJS.Timeout | undefined;
  private readonly inTurn = oneAtATime();
  private optionsBeingSet = 0;

  constructor(private readonly session: () => Pick<Session, "row" | "batch">) {}

  get areHeld(): boolean {
    return this.state === "held";
  }

  /** This agent has found a mysqld that runs. */
  takeOver(): void {
    this.state = "unknown";
  }

  /** For a while, in place of `offline_mode`, which is on. @throws the server's error */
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
   * `open` runs the statements that it is given after its own, in one batch in this session: so those that
   * wait go on only if it succeeds. @throws its error, or the server's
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

  /** Where they are held, `offline_mode` is on again, and cuts them off. @throws the server's error */
  turnAway(): Promise<void> {
    return this.inTurn(() => this.end());
  }

  /** Whoever sets options sets `init_connect`, too. @throws as `turnAway`, and what `set` throws */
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
