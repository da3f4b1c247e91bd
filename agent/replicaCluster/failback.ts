/**
 * Rejoins a former writer after the other cluster was promoted by force (docs/design/protocol.md, Forced
 * promotion and failback). Transactions that exist only here are saved to a file and rolled back in one
 * transaction. That transaction also inserts the row that records it, so the next leader finds it either
 * complete or not started. The new writer then marks all those GTIDs as executed, so that it never receives
 * them, and only then does this cluster start replicating.
 */
import { join } from "node:path";
import { formatCount } from "../../utils/formatCount";
import { getErrorMessage } from "../../utils/errorMessage";
import { getInstanceName } from "../../api/kinds/names";
import {
  containsGtidSet,
  countGtids,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../api/mysql/gtid";
import {
  WRITER_CHANGE,
  WRITER_ACTION,
  type DemotionNotice,
  type WriterRoleRequest,
} from "../../api/wire/site";
import { isDiscardFullySaved, saveDiscardedTransactions } from "../binlog/discarded";
import { locateTransactions } from "../binlog/locate";
import { readSavedServerUuid } from "../mysqld/lifecycle/boot";
import { readAgentUsernames } from "../mysqld/clients/gate";
import { stripGtidWhitespace, redactMysqlError, type MysqldServer } from "../mysqld/server";
import { getMysqlErrorNumber, type MysqlSession } from "../mysqld/connections/session";
import { injectEmptyTransactions } from "./skipTransactions";
import { buildInsertSiteRowSql, SELECT_GTID_SETS_SQL, CREATE_SITE_TABLE_SQL } from "./sql";
import { rollBackRowChanges } from "./undo/apply";
import { SELECT_FOREIGN_KEY_RULES_SQL, buildRollbackPlan } from "./undo/rollbackPlan";
import { RollbackImpossibleError } from "./undo/invertRowEvent";
import { findLatestSiteRowByKind, type WriterHistoryRow } from "./writer";

type WriterState = Extract<WriterRoleRequest, { do: typeof WRITER_ACTION.rejoin }>;

const QUERY_TIMEOUT_MS = 10_000;
/**
 * A failed rollback is retried because a lock may have blocked it, but rarely, since each attempt rereads
 * every transaction.
 */
const RETRY_INTERVAL_MS = 60_000;
/** Limits a GTID set in a message. The metadata next to the saved file has the complete set. */
const MAX_GTID_TEXT_LENGTH = 400;

export class SiteFailback {
  /** The reason why the cluster cannot rejoin, without a final full stop. */
  blocker: string | undefined;
  /**
   * The GTID sets that the writer must skip, in order. It must never skip the rollback without the
   * rolled-back transactions.
   */
  gtidsToSkip: readonly string[] | undefined;
  private writer: WriterState | undefined;
  private retryAt = 0;
  private canReplicate = false;

  constructor(
    private readonly server: MysqldServer,
    readonly demotionNotice: DemotionNotice,
  ) {}

  setWriterState(writer: WriterState): void {
    this.writer = writer;
  }

  /** Runs the next step, and returns whether the cluster may start replicating. */
  async advance(session: MysqlSession, rows: readonly WriterHistoryRow[]): Promise<boolean> {
    const { writer, server, demotionNotice } = this;
    if (this.canReplicate || writer === undefined || performance.now() < this.retryAt)
      return this.canReplicate;
    try {
      const sets = await session.row(SELECT_GTID_SETS_SQL, QUERY_TIMEOUT_MS);
      const executed = parseGtidSet(stripGtidWhitespace(sets["executed"]));
      const purged = subtractGtidSet(parseGtidSet(writer.purged), executed);
      if (!containsGtidSet(parseGtidSet(writer.base), purged))
        throw new RollbackImpossibleError(
          "the other cluster has purged binary logs written since its promotion",
        );
      const undone = findLatestSiteRowByKind(WRITER_CHANGE.rejoin, rows, server.clusterIds);
      if (undone?.epoch !== demotionNotice.epoch)
        await this.undo(session, subtractGtidSet(executed, parseGtidSet(writer.gtids)));
      else {
        this.gtidsToSkip ??= [undone.gtids ?? "", formatGtidSet(executed)];
        const isSkipped = containsGtidSet(
          parseGtidSet(writer.gtids),
          parseGtidSet(this.gtidsToSkip.join(",")),
        );
        // Skip the purged transactions that the other cluster's agents wrote while it was a replica.
        this.canReplicate =
          isSkipped && (await injectEmptyTransactions(session, purged, QUERY_TIMEOUT_MS)) === 0;
      }
      this.blocker = undefined;
    } catch (error) {
      if (!(error instanceof RollbackImpossibleError)) throw error;
      this.blocker = `${error.message}. This cluster's data is unchanged`;
      this.retryAt = performance.now() + RETRY_INTERVAL_MS;
    }
    return this.canReplicate;
  }

  /** @throws RollbackImpossibleError */
  private async undo(session: MysqlSession, gtids: GtidSet): Promise<void> {
    const { server, demotionNotice } = this;
    const [former = ""] = server.clusterIds;
    const keys = await server.keyring?.loadBinlogKeys();
    const found = await locateTransactions(this.binlogIndexPath, gtids, keys);
    if (found.missingCount > 0)
      throw new RollbackImpossibleError(
        `only this cluster has ${describeTransactions(gtids)}, and its binary logs are missing ${found.missingCount} of them`,
      );
    const accounts = await readAgentUsernames(server);
    const cascadingForeignKeys = await session.query(SELECT_FOREIGN_KEY_RULES_SQL, QUERY_TIMEOUT_MS);
    const extra = await buildRollbackPlan(found.ranges, { keys, accounts, cascadingForeignKeys });
    const changing = subtractGtidSet(gtids, extra.noOpGtids);
    const description = changing.size === 0 ? undefined : await this.saveTransactions(changing);
    const note =
      description === undefined ? "Nothing: the other cluster had every change." : `${description}.`;
    try {
      if (extra.blocker !== undefined) throw new RollbackImpossibleError(extra.blocker);
      await session.query(CREATE_SITE_TABLE_SQL, QUERY_TIMEOUT_MS);
      server.hasSiteTable = true;
      const row = buildInsertSiteRowSql({
        ...demotionNotice,
        former,
        how: WRITER_CHANGE.rejoin,
        gtids: formatGtidSet(gtids),
        note,
      });
      await rollBackRowChanges(session, extra.changes, { initialStatement: row, keys });
    } catch (error) {
      if (!(error instanceof RollbackImpossibleError) && getMysqlErrorNumber(error) === undefined)
        throw error;
      const reason = redactMysqlError(getErrorMessage(error)).replace(/\.$/, "");
      throw new RollbackImpossibleError(
        `only this cluster has ${description ?? describeTransactions(gtids)}; automatic rollback is not possible: ${reason}`,
      );
    }
    server.options.log("rolled back the transactions that the other cluster does not have", { note });
  }

  private get binlogIndexPath(): string {
    return join(this.server.options.paths.datadir, "binlog.index");
  }

  /**
   * Saves the transactions to a file, and returns a description of them and their location.
   * @throws RollbackImpossibleError unless all were saved, because nothing may be discarded without a copy.
   */
  private async saveTransactions(gtids: GtidSet): Promise<string> {
    const { options, keyring } = this.server;
    const { datadir, discardedDirectory: directory } = options.paths;
    const keys = await keyring?.loadBinlogKeys();
    const { ranges, missingCount } = await locateTransactions(this.binlogIndexPath, gtids, keys);
    const discard = {
      gtids: formatGtidSet(gtids),
      ranges,
      ...(missingCount > 0 && {
        incompleteReason: `the binary logs are missing ${formatCount(missingCount, "transaction")}`,
      }),
    };
    const serverUuid = await readSavedServerUuid(datadir);
    const destination = { directory, serverUuid, discardedAt: new Date(), keys };
    const saved = await saveDiscardedTransactions(discard, destination);
    const description = `${describeTransactions(gtids)} on ${getInstanceName(options.memberId)}, ${saved.kept}`;
    if (!isDiscardFullySaved(saved))
      throw new RollbackImpossibleError(`only this cluster has ${description}`);
    return description;
  }
}

function describeTransactions(gtids: GtidSet): string {
  const text = formatGtidSet(gtids);
  const shown = text.length > MAX_GTID_TEXT_LENGTH ? `${text.slice(0, MAX_GTID_TEXT_LENGTH)}…` : text;
  return `${formatCount(countGtids(gtids), "transaction")} (${shown})`;
}
