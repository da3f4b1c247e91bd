/**
 * Saves as much as possible of the transactions that a clone will remove and that no primary has, and reports
 * them first.
 */
import { join } from "node:path";
import { countGtid, formatGtidSet, parseGtidSet, subtractGtid, type GtidText } from "../../../api/mysql/gtid";
import { formatCount } from "../../../lib/formatCount";
import { isWhole, saveDiscarded, type Discard } from "../../binlog/discarded";
import { gtidsInLogs, locate } from "../../binlog/locate";
import type { LogKeys } from "../../binlog/encrypted";
import type { Elected } from "../../raft/types";
import { lastUuid } from "../../mysqld/boot";
import type { Sets } from "../../mysqld/options";
import type { Server } from "../../mysqld/server";
import { errantOf, receivedOf } from "../gtidSets";
import type { VerbContext } from "./context";

/** A member's GTIDs, read from its server or from its log files. */
export interface HeldGtids extends Sets {
  /** Why the sets may be incomplete. */
  readonly problem?: string;
}

/** For a member whose mysqld is not running. */
export async function heldOnDisk({ options, keyring }: Server): Promise<HeldGtids> {
  const { datadir } = options.paths;
  const keys = await keyring?.logKeys();
  const own = await gtidsInLogs(join(datadir, "binlog.index"), keys);
  const relayed = await gtidsInLogs(join(datadir, "relay.index"), keys);
  const [executed, retrieved] = [formatGtidSet(own.gtids), formatGtidSet(relayed.gtids)];
  return { executed, retrieved, problem: own.problem ?? relayed.problem };
}

/**
 * The logs must not be written to meanwhile. A failure to save does not stop the clone, except with
 * `onlyIfKept`; nothing is then reported, because nothing will be discarded.
 * @returns why the saved copy is incomplete, or undefined if it is complete or there is nothing to save
 */
export async function saveBeforeClone(
  context: VerbContext,
  { onlyIfKept = false, ...elected }: Elected & { readonly onlyIfKept?: boolean },
  held: HeldGtids,
): Promise<string | undefined> {
  const { server, term, emit } = context;
  const { datadir, discarded: directory } = server.options.paths;
  const gtids = errantOf(receivedOf(held), { ...elected, term });
  const keys = await server.keyring?.logKeys();
  const discard = await find(datadir, gtids, { ...held, keys });
  const at = new Date();
  const fate =
    gtids === ""
      ? { gtids, kept: discard.lacks === undefined ? "" : `not kept: ${discard.lacks}` }
      : await saveDiscarded(discard, { directory, serverUuid: await lastUuid(datadir), at, keys });
  const lacks = isWhole(fate) ? undefined : fate.kept;
  const isToGo = lacks === undefined || !onlyIfKept;
  if (fate.kept !== "" && isToGo) emit({ type: "discarded", term, gtids: fate.gtids, kept: fate.kept });
  return lacks;
}

/** Executed transactions are in the binary logs. Those that were only received are in the relay logs. */
async function find(
  datadir: string,
  gtids: GtidText,
  { executed, problem, keys }: HeldGtids & { readonly keys: LogKeys | undefined },
): Promise<Discard> {
  const all = parseGtidSet(gtids);
  const unapplied = subtractGtid(all, parseGtidSet(executed));
  const own = await locate(join(datadir, "binlog.index"), subtractGtid(all, unapplied), keys);
  const relayed = await locate(join(datadir, "relay.index"), unapplied, keys);
  const pieces = [...own.pieces, ...relayed.pieces];
  const missing = own.missing + relayed.missing;
  if (missing === 0 && problem === undefined) return { gtids, pieces };
  const reason =
    problem ??
    [...own.problems, ...relayed.problems][0] ??
    "the binary logs and relay logs no longer contain them";
  const count =
    missing === 0
      ? ""
      : `${missing} of ${formatCount(countGtid(all), "transaction")} missing or incomplete: `;
  return { gtids, pieces, lacks: `${count}${reason.replace(`${datadir}/`, "")}` };
}
