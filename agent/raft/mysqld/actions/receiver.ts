/** The actions that stop the receiver and read the received GTID set. */
import { GTID_SETS_QUERIES, parseReplicaGtidSets } from "../../../mysqld/server";
import { buildWaitForGtidsQuery } from "../../../mysqld/sql";
import { containsGtidText } from "../../core/logComparison";
import { findSiteChannelRow } from "../../../replicaCluster/channel";
import { hasUnappliedTransactions, computeReceivedGtids } from "../gtidSets";
import type { MysqldActionHandler } from "./context";

/** A transaction that is not applied within this time has either been received anyway or is not coming. */
export const GTID_ARRIVAL_TIMEOUT_S = 0.1;

/** The set is read after the receiver has stopped, so it includes everything acknowledged and cannot grow. */
export const stopReplicationReceiver: MysqldActionHandler<"stopReceiver"> = async (context, { awaits }) => {
  const before = awaits === undefined ? [] : [buildWaitForGtidsQuery(awaits, GTID_ARRIVAL_TIMEOUT_S)];
  const answers = await context.batch([...before, "STOP REPLICA IO_THREAD", ...GTID_SETS_QUERIES]);
  const read = answers.slice(-GTID_SETS_QUERIES.length);
  const sets = parseReplicaGtidSets(read);
  const isCaughtUp =
    awaits !== undefined && containsGtidText(sets.executed, awaits) && !hasUnappliedTransactions(sets);
  if (awaits !== undefined) context.server.hasOpenTurn = false;
  context.server.wholeIn = isCaughtUp && !findSiteChannelRow(read[0] ?? []) ? context.term : undefined;
  const { executed } = sets;
  return { type: "receiverStopped", term: context.term, received: computeReceivedGtids(sets), executed };
};

export const readReceivedGtids: MysqldActionHandler<"readReceived"> = async (context) => {
  const sets = await context.server.readGtidSets(context.session);
  context.check();
  return { type: "receivedRead", term: context.term, received: computeReceivedGtids(sets) };
};
