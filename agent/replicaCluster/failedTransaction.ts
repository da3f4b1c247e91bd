/**
 * Skips or replaces the transaction at which replication from an external server has stopped. The replacement
 * is committed under the failed GTID, so it happens at most once, even across a failover.
 */
import { quoteString } from "../../api/mysql/quote";
import { hasGtid, subtractGtidSet } from "../../api/mysql/gtid";
import { buildReplacementTransaction, findReplacementProblems } from "../../api/mysql/replacementStatements";
import type { TransactionSkipReport, TransactionSkipRequest } from "../../api/wire/site";
import { getErrorMessage } from "../../utils/errorMessage";
import { redactMysqlError } from "../mysqld/server";
import { getMysqlErrorNumber, isStatementRejected, type MysqlSession } from "../mysqld/connections/session";
import type { SiteChannelState } from "./channel";
import { buildUserDataSessionSql, SET_SESSION_OPTIONS_SQL } from "../mysqld/connections/connect";

type Channel = Pick<
  SiteChannelState,
  "retrievedGtids" | "executedGtids" | "failedGtid" | "isApplierStopped" | "isCaughtUp" | "problem"
>;

/** Returns the report for a request that cannot start now, or undefined if it can. Pure. */
export function findSkipBlocker(
  { gtid, statements }: Pick<TransactionSkipRequest, "gtid" | "statements">,
  channel: Channel | undefined,
): TransactionSkipReport | undefined {
  const [invalid] = findReplacementProblems(statements);
  if (invalid) return { state: "rejected", detail: `statement ${invalid.index + 1} ${invalid.cause}` };
  if (!channel) return { state: "waiting", detail: "replication to start" };
  if (hasGtid(channel.executedGtids, gtid)) return { state: "executed" };
  if (channel.isCaughtUp) return { state: "rejected", detail: "no transaction has failed" };
  if (channel.failedGtid === undefined || !channel.isApplierStopped)
    return { state: "waiting", detail: `the applier to stop at ${gtid}` };
  if (channel.failedGtid !== gtid)
    return { state: "rejected", detail: `the failed transaction is ${channel.failedGtid}` };
  // Parallel workers may have rolled back earlier transactions. MariaDB resumes after the highest executed
  // number and would never send those again.
  const split = gtid.lastIndexOf(":");
  const firstPending =
    subtractGtidSet(channel.retrievedGtids, channel.executedGtids).get(gtid.slice(0, split))?.[0]?.[0] ??
    Infinity;
  return firstPending < Number(gtid.slice(split + 1))
    ? { state: "waiting", detail: `the transactions before ${gtid} to be applied` }
    : undefined;
}

export interface TransactionSkipDependencies {
  /** Runs `work` while nothing else uses the session or restarts the channel. */
  enqueue(work: () => Promise<void>): Promise<void>;
  /** @throws if this member is no longer the leader of a replica cluster. */
  readChannel(): Promise<Channel | undefined>;
  session(): Pick<MysqlSession, "batch" | "abort">;
  /** Discards the channel and its error. The next poll starts a new one. */
  removeChannel(): Promise<void>;
}

/** One instance lasts for one leadership term. */
export class FailedTransactionSkipper {
  private last: { readonly id: string; readonly report: TransactionSkipReport } | undefined;

  constructor(private readonly dependencies: TransactionSkipDependencies) {}

  /** Returns as soon as the replacement has started, because an ALTER TABLE can take hours. */
  async handle(request: TransactionSkipRequest): Promise<TransactionSkipReport> {
    const { last, dependencies } = this;
    if (last?.id === request.id) return last.report;
    if (last?.report.state === "running")
      return { state: "waiting", detail: "an earlier replacement to finish" };
    return new Promise(
      (respond, reject) => void dependencies.enqueue(() => this.start(request, respond)).catch(reject),
    );
  }

  private async start(
    request: TransactionSkipRequest,
    respond: (report: TransactionSkipReport) => void,
  ): Promise<void> {
    const { id, mayStart } = request;
    if (this.last?.id === id) return respond(this.last.report);
    const channel = await this.dependencies.readChannel();
    const blocker = findSkipBlocker(request, channel);
    if (blocker || !mayStart) return respond(blocker ?? { state: "waiting" });
    this.last = { id, report: { state: "running" } };
    respond(this.last.report);
    const report = await this.commit(request, channel?.problem);
    this.last = report && { id, report };
  }

  /** Returns undefined if the outcome is unknown. The next request then reads it from the GTID set. */
  private async commit(
    { gtid, statements }: TransactionSkipRequest,
    originalError: string | undefined,
  ): Promise<TransactionSkipReport | undefined> {
    const session = this.dependencies.session();
    try {
      await session.batch([
        buildUserDataSessionSql(),
        `SET SESSION gtid_next=${quoteString(gtid)}`,
        ...buildReplacementTransaction(statements),
        "SET SESSION gtid_next='AUTOMATIC'",
        SET_SESSION_OPTIONS_SQL,
      ]);
    } catch (error) {
      // Ending the session rolls back the transaction and releases the GTID.
      session.abort(new Error("the replacement failed"));
      if (!isStatementRejected(error)) return undefined;
      return {
        state: "failed",
        detail: `error ${getMysqlErrorNumber(error)}: ${redactMysqlError(getErrorMessage(error))}`,
      };
    }
    // If this fails, the next scheduled retry restarts the channel instead.
    await this.dependencies.removeChannel().catch(() => undefined);
    return { state: "committed", detail: originalError };
  }
}
