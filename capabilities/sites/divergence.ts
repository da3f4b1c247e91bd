/**
 * Detects a replica cluster that has transactions which its source has lost. MySQL keeps replicating
 * regardless.
 */
import { countGtid, filterGtid, formatGtidSet, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { formatCount } from "../../lib/formatCount";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import type { SiteLeader } from "../run/otherCluster";
import { findPeerLeader } from "./peer";

const GTID_TEXT_MAX = 200;
/** A primary commits a heartbeat row every five seconds. */
const SILENT_MS = 10_000;

/**
 * Describes the divergence and its remedy, or returns undefined if there is none. The source is read after
 * the replica, so a transaction that was committed in between cannot look like a lost one.
 */
export async function findDivergence(replicaGtids: string, source: SiteLeader): Promise<string | undefined> {
  const { gtids, clusterUuids = [] } = await source.order({ do: "await", gtids: "", forMs: 0 });
  const extra = subtractGtid(parseGtidSet(replicaGtids), parseGtidSet(gtids));
  const lost = filterGtid(extra, (uuid) => clusterUuids.includes(uuid));
  if (lost.size === 0) return undefined;
  const text = formatGtidSet(lost);
  const shown = text.length > GTID_TEXT_MAX ? `${text.slice(0, GTID_TEXT_MAX)}…` : text;
  return `the replica cluster has ${formatCount(countGtid(lost), "transaction")} that its source has lost (${shown}). Save the rows you need, then copy the source again with a MySQLRestore that has followed: true`;
}

export async function checkDivergence(context: Context, leader: MemberStatus): Promise<Partial<Observed>> {
  const { name, site, executed } = leader;
  if (site?.phase !== "follows" || executed === undefined) return {};
  // A broken channel is reported already, and asking a lost site would only delay its replacement.
  if (site.problem !== undefined || site.archive || (site.silentMs ?? 0) > SILENT_MS) return {};
  const source = await findPeerLeader(context, name);
  const divergence = source && (await findDivergence(executed, source).catch(() => undefined));
  return divergence === undefined ? {} : { siteFault: `The clusters have diverged: ${divergence}.` };
}
