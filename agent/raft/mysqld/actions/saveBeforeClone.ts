/**
 * Saves as much as possible of the transactions that a clone will remove and that no primary has, and reports
 * them first.
 */
import { join } from "node:path";
import {
  countGtids,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidText,
} from "../../../../api/mysql/gtid";
import { includesResetMarker } from "../../../../api/mysql/gtidReset";
import { formatCount } from "../../../../utils/formatCount";
import {
  findDiscardRecord,
  isDiscardFullySaved,
  type DiscardOutcome,
  saveDiscardedTransactions,
  type TransactionsToDiscard,
} from "../../../binlog/discarded";
import { readGtidsFromLogs, locateTransactions } from "../../../binlog/locate";
import type { BinlogKeyLookup } from "../../../../lib/keyring/encryptedLog";
import type { ElectedLeaderInfo } from "../../core/types";
import { readSavedServerUuid } from "../../../mysqld/lifecycle/boot";
import type { ReplicaGtidSets } from "../../../mysqld/options";
import type { MysqldServer } from "../../../mysqld/server";
import { findErrantGtids, computeReceivedGtids } from "../gtidSets";
import type { MysqldActionContext } from "./context";

/** A member's GTIDs, read from its server or from its log files. */
export interface LocalMemberGtids extends ReplicaGtidSets {
  /** Why the sets may be incomplete. */
  readonly problem?: string;
}

/** For a member whose mysqld is not running. */
export async function readGtidsFromLogFiles({ options, keyring }: MysqldServer): Promise<LocalMemberGtids> {
  const { datadir } = options.paths;
  const keys = await keyring?.loadBinlogKeys();
  const own = await readGtidsFromLogs(join(datadir, "binlog.index"), keys);
  const relayed = await readGtidsFromLogs(join(datadir, "relay.index"), keys);
  const [executed, retrieved] = [formatGtidSet(own.gtids), formatGtidSet(relayed.gtids)];
  return { executed, retrieved, problem: own.problem ?? relayed.problem };
}

/**
 * The logs must not be written to meanwhile. A failure to save does not stop the clone, except with
 * `onlyIfSaved`; nothing is then reported, because nothing will be discarded.
 * @returns why the saved copy is incomplete, or undefined if it is complete or there is nothing to save
 */
export async function saveErrantTransactionsBeforeClone(
  context: MysqldActionContext,
  { onlyIfSaved = false, ...elected }: ElectedLeaderInfo & { readonly onlyIfSaved?: boolean },
  localGtids: LocalMemberGtids,
): Promise<string | undefined> {
  const { server, term, emit } = context;
  const gtids = findErrantGtids(computeReceivedGtids(localGtids), { ...elected, term });
  const outcome = await saveOnce(server, gtids, localGtids);
  const lacks = isDiscardFullySaved(outcome) ? undefined : outcome.kept;
  const willDiscard = lacks === undefined || !onlyIfSaved;
  if (outcome.kept !== "" && willDiscard)
    emit({ type: "discarded", term, gtids: outcome.gtids, savedCopyMessage: outcome.kept });
  return lacks;
}

/** After a restore in place, the search covers all logs since the backup, so a retry must not repeat it. */
async function saveOnce(
  server: MysqldServer,
  gtids: GtidText,
  localGtids: LocalMemberGtids,
): Promise<DiscardOutcome> {
  const { datadir, discardedDirectory: directory } = server.options.paths;
  const earlier = gtids === "" ? undefined : await findDiscardRecord(directory, gtids);
  if (earlier) return earlier;
  const keys = await server.keyring?.loadBinlogKeys();
  const discard = await findTransactionsToSave(datadir, gtids, { ...localGtids, keys });
  if (gtids === "")
    return {
      gtids,
      kept: discard.incompleteReason === undefined ? "" : `not kept: ${discard.incompleteReason}`,
    };
  const serverUuid = await readSavedServerUuid(datadir);
  return saveDiscardedTransactions(discard, { directory, serverUuid, discardedAt: new Date(), keys });
}

const RESERVED_AFTER_RESET =
  "a client reset the binary logs, and this range was reserved afterwards, so it does not count real transactions";

/** Executed transactions are in the binary logs. Those that were only received are in the relay logs. */
async function findTransactionsToSave(
  datadir: string,
  gtids: GtidText,
  { executed, problem, keys }: LocalMemberGtids & { readonly keys: BinlogKeyLookup | undefined },
): Promise<TransactionsToDiscard> {
  const all = parseGtidSet(gtids);
  const unapplied = subtractGtidSet(all, parseGtidSet(executed));
  const own = await locateTransactions(join(datadir, "binlog.index"), subtractGtidSet(all, unapplied), keys);
  const relayed = await locateTransactions(join(datadir, "relay.index"), unapplied, keys);
  const ranges = [...own.ranges, ...relayed.ranges];
  const missing = own.missingCount + relayed.missingCount;
  if (missing === 0 && problem === undefined) return { gtids, ranges };
  if (includesResetMarker(all, parseGtidSet(executed)))
    return { gtids, ranges, incompleteReason: RESERVED_AFTER_RESET };
  const reason =
    problem ??
    [...own.problems, ...relayed.problems][0] ??
    "the binary logs and relay logs no longer contain them";
  const count =
    missing === 0
      ? ""
      : `${missing} of ${formatCount(countGtids(all), "transaction")} missing or incomplete: `;
  return { gtids, ranges, incompleteReason: `${count}${reason.replace(`${datadir}/`, "")}` };
}
