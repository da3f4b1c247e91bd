/** Implements the actions for harmless transactions on the mysqld model. */
import type { RaftTerm } from "../../agent/raft/core";
import { hasGtid, parseGtidSet } from "../../api/mysql/gtid";
import type { SimulatedActionHost, SimulatedActionSteps } from "./actionHost";
import { createSimulatedTransaction, TransactionSet } from "./gtids";

export function findSimulatedHarmlessGtids({ mysqld, bugs }: SimulatedActionHost, gtids: string): string {
  if (gtids === "") return "";
  const wanted = parseGtidSet(gtids);
  const { binlog, uuid } = mysqld.volume;
  const local = binlog.filter(({ sourceUuid, gtid }) => sourceUuid === uuid && hasGtid(wanted, gtid));
  return TransactionSet.fromList(
    local.filter(({ kind }) => kind === "flush" || bugs.has("trustsEveryLocalWrite")),
  ).text();
}

export function* simulateClassifyAction(
  host: SimulatedActionHost,
  term: RaftTerm,
  gtids: string,
): SimulatedActionSteps {
  yield host.random.between(1, 200);
  return [{ type: "classified", term, gtids, harmless: findSimulatedHarmlessGtids(host, gtids) }];
}

/** An empty transaction equals only a statement that changed nothing, so the checker notices any other (I10). */
export function* simulateCommitEmptyAction(
  { mysqld, random, replicationHost, bugs }: SimulatedActionHost,
  term: RaftTerm,
  gtids: string,
): SimulatedActionSteps {
  for (const gtid of bugs.has("skipsEmptyTransactions") ? [] : gtids.split(",")) {
    yield random.between(0.3, 3);
    yield () => !mysqld.isDiskFull;
    const [source = "", n] = gtid.split(":");
    const tx =
      replicationHost.flushStatements.byGtid.get(gtid) ??
      createSimulatedTransaction(source, Number(n), "flush");
    if (!mysqld.volume.binlog.some((one) => one.gtid === gtid)) mysqld.append(tx);
    yield () => mysqld.received.hasGtid(gtid);
  }
  return [{ type: "emptyCommitted", term, gtids }];
}
