/** Commits a row on the primary, and records how long that takes or why it fails. */
import type { WriteProbeStatus } from "../../../api/wire/diskProbe";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { MysqldServer } from "../../mysqld/server";
import { ER_LOCK_WAIT_TIMEOUT, getMysqlErrorNumber } from "../../mysqld/connections/session";
import { buildSemiSyncNudgeSql } from "../../mysqld/sql";

/** The probe has its own row, so it never waits for a nudge's lock. */
const PROBE_SLOT = 101;
/**
 * FLUSH TABLES WITH READ LOCK can block the probe indefinitely, so the probe uses MySQL's shortest lock
 * timeout.
 */
const SHORT_LOCK_TIMEOUTS = "SET SESSION lock_wait_timeout=1, innodb_lock_wait_timeout=1";

type WriteProbeOutcome =
  | { readonly kind: "committed"; readonly latencyMs: number }
  | { readonly kind: "locked" }
  | { readonly kind: "failed"; readonly error: string; readonly isRepeated: boolean };

export class WriteProbe {
  private pendingWrite: { readonly startedAt: number } | undefined;
  private lastOutcome: WriteProbeOutcome | undefined;

  constructor(private readonly server: Pick<MysqldServer, "session" | "options">) {}

  get isPending(): boolean {
    return this.pendingWrite !== undefined;
  }

  /** A single failure is only logged, because a switchover or a killed connection causes one. */
  get status(): WriteProbeStatus {
    const { lastOutcome, pendingWrite } = this;
    if (lastOutcome?.kind === "locked") return {};
    if (lastOutcome?.kind === "failed") return lastOutcome.isRepeated ? { error: lastOutcome.error } : {};
    const waitedMs = pendingWrite && performance.now() - pendingWrite.startedAt;
    return { latencyMs: lastOutcome ? Math.max(lastOutcome.latencyMs, waitedMs ?? 0) : waitedMs };
  }

  /** Never rejects. */
  async run(): Promise<WriteProbeOutcome["kind"]> {
    const attempt = (this.pendingWrite = { startedAt: performance.now() });
    const outcome = await this.commit(attempt.startedAt);
    if (this.pendingWrite !== attempt) return outcome.kind;
    const previousError = this.lastOutcome?.kind === "failed" ? this.lastOutcome.error : undefined;
    if (outcome.kind === "failed" && outcome.error !== previousError)
      this.server.options.log("the primary's write probe failed", { error: outcome.error });
    this.pendingWrite = undefined;
    this.lastOutcome = outcome;
    return outcome.kind;
  }

  /** Call this when the member is no longer the primary. */
  stop(): void {
    if (this.pendingWrite)
      this.server.session("probe").abort(new Error("this member is no longer the primary"));
    this.pendingWrite = this.lastOutcome = undefined;
  }

  private async commit(startedAt: number): Promise<WriteProbeOutcome> {
    try {
      await this.server.session("probe").batch([SHORT_LOCK_TIMEOUTS, buildSemiSyncNudgeSql(PROBE_SLOT)]);
      return { kind: "committed", latencyMs: performance.now() - startedAt };
    } catch (error) {
      if (getMysqlErrorNumber(error) === ER_LOCK_WAIT_TIMEOUT) return { kind: "locked" };
      const isRepeated = this.lastOutcome?.kind === "failed";
      return { kind: "failed", error: getErrorMessage(error), isRepeated };
    }
  }
}
