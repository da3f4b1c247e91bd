/**
 * After an AUTO_INCREMENT insert, ProxySQL keeps a session on its MySQL connection in case a later statement
 * uses LAST_INSERT_ID(). A switchover would disconnect these sessions, so the holds are suspended before one,
 * but only if no client has ever sent such a statement. A first one is rejected meanwhile, because it could
 * get another client's ID (docs/adr/0065).
 */
import { INSERT_ID_RULE_ID } from "../../../api/wire/proxy";
import type { ProxysqlAdminConnection } from "./admin";
import { PROXYSQL_HOSTGROUPS } from "./statements";

const STATEMENTS_VARIABLE = "auto_increment_delay_multiplex";
const TIMEOUT_VARIABLE = "auto_increment_delay_multiplex_timeout_ms";
/** ProxySQL's defaults. */
const HOLD = { statements: 5, timeoutMs: 10_000 };
/** Each statement renews an existing hold, so the timeout is shortened too. Zero would mean no timeout. */
const NO_HOLD = { statements: 0, timeoutMs: 1 };
/** Loading variables would compete with the clients that have waited for the new primary. */
const RESTORE_DELAY_MS = 1_000;

const buildHoldStatements = ({ statements, timeoutMs }: typeof HOLD): string[] => [
  `UPDATE global_variables SET variable_value='${statements}' WHERE variable_name='mysql-${STATEMENTS_VARIABLE}'`,
  `UPDATE global_variables SET variable_value='${timeoutMs}' WHERE variable_name='mysql-${TIMEOUT_VARIABLE}'`,
  "LOAD MYSQL VARIABLES TO RUNTIME",
];

const REJECTION = "'LAST_INSERT_ID() is not available during a switchover; repeat the request'";
/** Loading the rules resets their counters, so the rule's comment records that it has matched. */
const buildRuleStatements = (error: string, isUsed: boolean): string[] => [
  `UPDATE mysql_query_rules SET error_msg=${error}, comment='${isUsed ? "used" : ""}' WHERE rule_id=${INSERT_ID_RULE_ID}`,
  "LOAD MYSQL QUERY RULES TO RUNTIME",
];
const READ_RULE = `SELECT error_msg IS NOT NULL AS rejects, hits > 0 OR comment IS 'used' AS used
  FROM mysql_query_rules JOIN stats_mysql_query_rules USING (rule_id) WHERE rule_id=${INSERT_ID_RULE_ID}`;
const COUNT_USED_CONNECTIONS = `SELECT TOTAL(ConnUsed) AS n FROM stats_mysql_connection_pool WHERE hostgroup=${PROXYSQL_HOSTGROUPS.write}`;

/** One instance serves one admin connection. */
export class ProxysqlInsertHolds {
  /**
   * The usual order is normal, expiring (earlier holds remain), suspended, and restored (the rule still
   * rejects). In the state kept, the holds stay in force during a switchover.
   */
  private state: "unknown" | "normal" | "kept" | "expiring" | "suspended" | "restored" = "unknown";
  private plannedAtMs = -Infinity;
  private restoredAtMs = 0;

  /** `customVariables` are those of `proxy.config`, which are never overridden. */
  constructor(
    private readonly admin: Pick<ProxysqlAdminConnection, "execute" | "query">,
    private readonly customVariables: readonly string[],
  ) {}

  /** True if a switchover gains nothing by waiting longer. */
  get isPrepared(): boolean {
    return this.state === "kept" || this.state === "suspended";
  }

  /** Call this periodically. `now` is monotonic time in milliseconds. @throws if the connection fails */
  async sync(isSwitchoverPlanned: boolean, now: number): Promise<void> {
    // An earlier run of the sidecar may have left the holds suspended.
    if (this.state === "unknown") this.state = (await this.readRule()).isRejecting ? "expiring" : "normal";
    if (isSwitchoverPlanned) {
      this.plannedAtMs = now;
      await this.suspend();
    } else if (now - this.plannedAtMs >= RESTORE_DELAY_MS) await this.restore(now);
  }

  private async suspend(): Promise<void> {
    if (this.state === "normal") {
      const isCustom = [STATEMENTS_VARIABLE, TIMEOUT_VARIABLE].some((name) =>
        this.customVariables.includes(name),
      );
      if (isCustom || (await this.readRule()).isUsed) this.state = "kept";
      else await this.admin.execute(buildRuleStatements(REJECTION, false));
    }
    if (this.isPrepared) return;
    if (this.state !== "expiring") await this.admin.execute(buildHoldStatements(NO_HOLD));
    const [used] = await this.admin.query(COUNT_USED_CONNECTIONS);
    this.state = Number(used?.["n"]) === 0 ? "suspended" : "expiring";
  }

  private async restore(now: number): Promise<void> {
    if (this.state === "kept") this.state = "normal";
    if (this.state === "normal") return;
    if (this.state !== "restored") {
      await this.admin.execute(buildHoldStatements(HOLD));
      [this.state, this.restoredAtMs] = ["restored", now];
    }
    // The rule rejects for as long as the last insert without a hold would have had one.
    if (now - this.restoredAtMs < HOLD.timeoutMs) return;
    await this.admin.execute(buildRuleStatements("NULL", (await this.readRule()).isUsed));
    this.state = "normal";
  }

  /** A missing rule could not reject anything, so it counts as used. */
  private async readRule(): Promise<{ readonly isRejecting: boolean; readonly isUsed: boolean }> {
    const [row] = await this.admin.query(READ_RULE);
    return { isRejecting: Number(row?.["rejects"]) === 1, isUsed: Number(row?.["used"]) !== 0 };
  }
}
