/**
 * Rejoins a former writer after the other cluster was promoted by force (docs/design/protocol.md, Forced
 * promotion and failback). Transactions that exist only here are saved to a file and rolled back in one
 * transaction. That transaction also inserts the row that records it, so the next leader finds it either
 * complete or not started. The new writer then marks all those GTIDs as executed, so that it never receives
 * them, and only then does this cluster start replicating.
 */
import { join } from "node:path";
import { formatCount } from "../../lib/formatCount";
import { errorText } from "../../api/kinds/errorText";
import { instanceOfMember } from "../../api/kinds/names";
import {
  containsGtid,
  countGtid,
  formatGtidSet,
  parseGtidSet,
  subtractGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { Deposed, SiteRequest } from "../../api/wire/site";
import { isWhole, saveDiscarded } from "../binlog/discarded";
import { locate } from "../binlog/locate";
import { lastUuid } from "../mysqld/boot";
import { ownUsernames } from "../mysqld/gate";
import { clean, withoutValues, type Server } from "../mysqld/server";
import { errorNumber, type Session } from "../mysqld/session";
import { noteEmpty } from "./note";
import { noteWriter, READ_GTIDS, SITE_TABLE } from "./sql";
import { applyUndo } from "./undo/apply";
import { CASCADES, readExtra } from "./undo/extra";
import { NotUndone } from "./undo/turn";
import { lastBy, type SiteRow } from "./writer";

type Writer = Extract<SiteRequest, { do: "return" }>;

const LIMIT_MS = 10_000;
/**
 * A failed rollback is retried because a lock may have blocked it, but rarely, since each attempt rereads
 * every transaction.
 */
const AGAIN_MS = 60_000;
/** Limits a GTID set in a message. The metadata next to the saved file has the complete set. */
const NAMED_MAX = 400;

export class Return {
  /** The reason why the cluster cannot rejoin, without a final full stop. */
  obstacle: string | undefined;
  /**
   * The GTID sets that the writer must skip, in order. It must never skip the rollback without the
   * rolled-back transactions.
   */
  toNote: readonly string[] | undefined;
  private writer: Writer | undefined;
  private againAt = 0;
  private isClean = false;

  constructor(
    private readonly server: Server,
    readonly word: Deposed,
  ) {}

  tell(writer: Writer): void {
    this.writer = writer;
  }

  /** Runs the next step, and returns whether the cluster may start replicating. */
  async goOn(session: Session, rows: readonly SiteRow[]): Promise<boolean> {
    const { writer, server, word } = this;
    if (this.isClean || writer === undefined || performance.now() < this.againAt) return this.isClean;
    try {
      const executed = parseGtidSet(clean((await session.row(READ_GTIDS, LIMIT_MS))["executed"]));
      const purged = subtractGtid(parseGtidSet(writer.purged), executed);
      if (!containsGtid(parseGtidSet(writer.base), purged))
        throw new NotUndone("the other cluster has purged binary logs written since its promotion");
      const undone = lastBy("undone", rows, server.clusterIds);
      if (undone?.epoch !== word.epoch)
        await this.undo(session, subtractGtid(executed, parseGtidSet(writer.gtids)));
      else {
        this.toNote ??= [undone.gtids ?? "", formatGtidSet(executed)];
        const isNoted = containsGtid(parseGtidSet(writer.gtids), parseGtidSet(this.toNote.join(",")));
        // Skip the purged transactions that the other cluster's agents wrote while it was a replica.
        this.isClean = isNoted && (await noteEmpty(session, purged, LIMIT_MS)) === 0;
      }
      this.obstacle = undefined;
    } catch (error) {
      if (!(error instanceof NotUndone)) throw error;
      this.obstacle = `${error.message}. This cluster's data is unchanged`;
      this.againAt = performance.now() + AGAIN_MS;
    }
    return this.isClean;
  }

  /** @throws RollbackImpossibleError */
  private async undo(session: Session, gtids: GtidSet): Promise<void> {
    const { server, word } = this;
    const [former = ""] = server.clusterIds;
    const keys = await server.keyring?.logKeys();
    const found = await locate(this.index, gtids, keys);
    if (found.missing > 0)
      throw new NotUndone(
        `only this cluster has ${named(gtids)}, and its binary logs are missing ${found.missing} of them`,
      );
    const [accounts, cascades] = [await ownUsernames(server), await session.query(CASCADES, LIMIT_MS)];
    const extra = await readExtra(found.pieces, { keys, accounts, cascades });
    const changing = subtractGtid(gtids, extra.idle);
    const what = changing.size === 0 ? undefined : await this.keep(changing);
    const note = what === undefined ? "Nothing: the other cluster had every change." : `${what}.`;
    try {
      if (extra.obstacle !== undefined) throw new NotUndone(extra.obstacle);
      await session.query(SITE_TABLE, LIMIT_MS);
      server.hasSiteTable = true;
      const row = noteWriter({ ...word, former, how: "undone", gtids: formatGtidSet(gtids), note });
      await applyUndo(session, extra.changes, { first: row, keys });
    } catch (error) {
      if (!(error instanceof NotUndone) && errorNumber(error) === undefined) throw error;
      const why = withoutValues(errorText(error)).replace(/\.$/, "");
      throw new NotUndone(
        `only this cluster has ${what ?? named(gtids)}; automatic rollback is not possible: ${why}`,
      );
    }
    server.options.log("rolled back the transactions that the other cluster does not have", { note });
  }

  private get index(): string {
    return join(this.server.options.paths.datadir, "binlog.index");
  }

  /**
   * Saves the transactions to a file, and returns a description of them and their location.
   * @throws RollbackImpossibleError unless all were saved, because nothing may be discarded without a copy.
   */
  private async keep(gtids: GtidSet): Promise<string> {
    const { options, keyring } = this.server;
    const { datadir, discarded: directory } = options.paths;
    const keys = await keyring?.logKeys();
    const { pieces, missing } = await locate(this.index, gtids, keys);
    const discard = {
      gtids: formatGtidSet(gtids),
      pieces,
      ...(missing > 0 && { lacks: `the binary logs are missing ${formatCount(missing, "transaction")}` }),
    };
    const place = { directory, serverUuid: await lastUuid(datadir), at: new Date(), keys };
    const saved = await saveDiscarded(discard, place);
    const what = `${named(gtids)} on ${instanceOfMember(options.memberId)}, ${saved.kept}`;
    if (!isWhole(saved)) throw new NotUndone(`only this cluster has ${what}`);
    return what;
  }
}

function named(gtids: GtidSet): string {
  const text = formatGtidSet(gtids);
  const shown = text.length > NAMED_MAX ? `${text.slice(0, NAMED_MAX)}…` : text;
  return `${formatCount(countGtid(gtids), "transaction")} (${shown})`;
}
