/** Implements the `recoverData` action on the mysqld model, with the agent's own comparison of histories. */
import type { MysqldAction, RaftTerm } from "../../agent/raft/core";
import { findErrantGtids } from "../../agent/raft/mysqld/gtidSets";
import { HistoryComparison } from "../../agent/raft/mysqld/powerLoss/historyComparison";
import { hasGtid, parseGtidSet } from "../../api/mysql/gtid";
import { SimulatedActionError, type SimulatedActionHost, type SimulatedActionSteps } from "./actionHost";
import { isNoOpStatement, isPartOfHistory, TransactionSet } from "./gtids";
import type { SimulatedMysqld } from "./mysqld";

export function* simulateRecoverDataAction(
  host: SimulatedActionHost,
  term: RaftTerm,
  verb: Extract<MysqldAction, { name: "recoverData" }>,
): SimulatedActionSteps {
  const { mysqld, random, bugs } = host;
  yield random.between(5, 30);
  connectToLeader(host, verb.leader);
  const logged = TransactionSet.fromList([...mysqld.volume.binlog, ...mysqld.volume.relayLog]).text();
  if (findErrantGtids(logged, { ...verb, term }) !== "")
    return [{ type: "dataUnrecoverable", term, reason: "errant transactions" }];
  if (!mysqld.isUp) {
    yield random.between(100, 600);
    mysqld.boot();
  }
  yield random.between(5, 200);
  const history = connectToLeader(host, verb.leader).volume.binlog;
  const comparison = new HistoryComparison(parseGtidSet(mysqld.received.text()));
  for (const tx of history)
    comparison.add({
      gtid: tx.gtid,
      kind: tx.kind === "flush" ? "harmless" : isNoOpStatement(tx) ? "statement" : "rows",
    });
  const { verdict } = comparison;
  if (!verdict.isSound && !bugs.has("acceptsMissingRows"))
    return [{ type: "dataUnrecoverable", term, reason: verdict.reason }];
  if (verdict.isSound && !bugs.has("leavesGtidGaps")) {
    const unrecorded = parseGtidSet(verdict.unrecordedGtids);
    const { binlog } = mysqld.volume;
    for (const [index, tx] of history.entries()) {
      if (!hasGtid(unrecorded, tx.gtid)) continue;
      const next = history.slice(index).find((later) => isPartOfHistory(later) && binlog.includes(later));
      binlog.splice(next === undefined ? binlog.length : binlog.indexOf(next), 0, tx);
    }
    mysqld.volume.committedCount = mysqld.volume.binlog.length;
    mysqld.reloadFromVolume();
  }
  yield random.between(1, 20);
  return [
    { type: "dataRecovered", term, leaderGtids: verb.electedSet },
    { type: "mysqldReady", received: mysqld.received.text(), serverUuid: mysqld.volume.uuid },
  ];
}

function connectToLeader(
  { replicationHost, mysqld, getInstanceName }: SimulatedActionHost,
  leader: string,
): SimulatedMysqld {
  const name = getInstanceName(leader);
  const source = replicationHost.findMysqld(name);
  if (
    source?.isUp !== true ||
    !replicationHost.network.canReach(name, mysqld.name) ||
    !replicationHost.network.canReach(mysqld.name, name)
  )
    throw new SimulatedActionError("the leader is unreachable");
  return source;
}
