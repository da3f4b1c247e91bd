/** The actions that stop the receiver and read the received GTID set. */
import { READ_SETS, setsOf } from "../../mysqld/server";
import { untilExecuted } from "../../mysqld/sql";
import { containsText } from "../../raft/logComparison";
import { siteIn } from "../../site/channel";
import { leftToApply, receivedOf } from "../gtidSets";
import type { Handler } from "./context";

/** A transaction that is not applied within this time has either been received anyway or is not coming. */
export const ARRIVAL_S = 0.1;

/** The set is read after the receiver has stopped, so it includes everything acknowledged and cannot grow. */
export const stopReceiver: Handler<"stopReceiver"> = async (context, { awaits }) => {
  const before = awaits === undefined ? [] : [untilExecuted(awaits, ARRIVAL_S)];
  const answers = await context.batch([...before, "STOP REPLICA IO_THREAD", ...READ_SETS]);
  const read = answers.slice(-READ_SETS.length);
  const sets = setsOf(read);
  const isWhole = awaits !== undefined && containsText(sets.executed, awaits) && !leftToApply(sets);
  if (awaits !== undefined) context.server.hasOpenTurn = false;
  context.server.wholeIn = isWhole && !siteIn(read[0] ?? []) ? context.term : undefined;
  return { type: "receiverStopped", term: context.term, received: receivedOf(sets) };
};

export const readReceived: Handler<"readReceived"> = async (context) => {
  const sets = await context.server.sets(context.session);
  context.check();
  return { type: "receivedRead", term: context.term, received: receivedOf(sets) };
};
