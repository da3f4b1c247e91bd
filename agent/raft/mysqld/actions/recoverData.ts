/**
 * Starts mysqld on InnoDB's data alone after a power loss, and checks that replication can continue from it
 * (protocol.md, Power loss). Every step can be repeated after an interruption.
 */
import { parseGtidSet, type GtidText } from "../../../../api/mysql/gtid";
import { getErrorMessage } from "../../../../utils/errorMessage";
import { MysqldExitedEarlyError } from "../../../mysqld/lifecycle/serve";
import type { MysqldServer } from "../../../mysqld/server";
import { unionGtidText } from "../../core/logComparison";
import type { ElectedLeaderInfo, MemberId } from "../../core/types";
import { computeReceivedGtids, findErrantGtids } from "../gtidSets";
import { queryPeerGtids, withPeerRowStream } from "../peerMysqld";
import type { HistoryVerdict } from "../powerLoss/historyComparison";
import { compareWithLeaderHistory } from "../powerLoss/leaderHistory";
import { findLocalDataProblem } from "../powerLoss/localChecks";
import type { MysqldActionContext, MysqldActionHandler } from "./context";
import { readGtidsFromLogFiles } from "./saveBeforeClone";
import { buildMysqldReadyEvent, startOrAdoptMysqld } from "./start";

const MAX_HISTORY_READS = 3;

export const recoverDataAfterPowerLoss: MysqldActionHandler<"recoverData"> = async (context, action) => {
  const { server, term } = context;
  const leader = await queryPeerGtids(server.options, action.leader);
  const leaderGtids = unionGtidText(leader.executed, leader.owned);
  // A standby's leader also has what it received from the remote cluster since its election.
  const electedSet = unionGtidText(action.electedSet, leaderGtids);
  const reason = await server.withoutExitReports(() => recover(context, { ...action, electedSet }));
  return reason === undefined
    ? [{ type: "dataRecovered", term, leaderGtids }, await buildMysqldReadyEvent(server)]
    : { type: "dataUnrecoverable", term, reason };
};

/** Returns why the member needs a clone, or undefined if it does not. @throws if a retry may succeed */
async function recover(context: MysqldActionContext, action: ElectedLeaderInfo): Promise<string | undefined> {
  const { server, session, term } = context;
  // Starting mysqld deletes the logs, from which a clone would first save these transactions.
  const logged = computeReceivedGtids(await readGtidsFromLogFiles(server));
  if (findErrantGtids(logged, { ...action, term }) !== "")
    return "its logs contain transactions that the primary does not have";
  const problem = await startAndCheck(context);
  if (problem !== undefined) return problem;
  const { executed } = await server.readGtidSets(session);
  const verdict = await compareWithLeader(server, action.leader, executed);
  if (!verdict.isSound) return verdict.reason;
  const { unrecordedGtids } = verdict;
  if (unrecordedGtids !== "") await session.query(`SET GLOBAL gtid_purged='+${unrecordedGtids}'`);
  // This must be on disk before state.json says that the data is usable.
  await session.query("FLUSH LOCAL ENGINE LOGS");
  server.options.log("recovered the data after a power loss", { executed, unrecorded: unrecordedGtids });
  return undefined;
}

async function startAndCheck({ server, session }: MysqldActionContext): Promise<string | undefined> {
  try {
    await startOrAdoptMysqld(server);
  } catch (error) {
    if (error instanceof MysqldExitedEarlyError) return error.message;
    throw error;
  }
  try {
    await session.query("RESET REPLICA ALL"); // The channel's positions refer to the deleted relay logs.
    return await findLocalDataProblem(session, server.options.paths.datadir);
  } catch (error) {
    return `its data could not be checked: ${getErrorMessage(error)}`;
  }
}

/** @throws if the leader is unreachable, which says nothing about the data */
async function compareWithLeader(
  { options }: MysqldServer,
  leader: MemberId,
  executed: GtidText,
): Promise<HistoryVerdict> {
  for (let reads = 1; ; reads++) {
    try {
      return await withPeerRowStream(options, leader, (query) =>
        compareWithLeaderHistory(query, parseGtidSet(executed)),
      );
    } catch (error) {
      await queryPeerGtids(options, leader);
      if (reads === MAX_HISTORY_READS)
        return {
          isSound: false,
          reason: `the primary's binary log is unreadable: ${getErrorMessage(error)}`,
        };
    }
  }
}
