/**
 * The failover operation restores a primary. With quorum, it holds an election (election.ts). After quorum
 * loss, one surviving member forms a new cluster (quorumRecovery.ts). The choice is made once, when the
 * operation starts.
 */
import type { OperationProcedure, OperationSituation } from "./decision";
import { ELECT_PRIMARY_STEP, electionProcedure } from "./election";
import { quorumRecoveryProcedure } from "./quorumRecovery";

const isElection = ({ steps = [] }: NonNullable<OperationSituation["operation"]["status"]>): boolean =>
  steps.some(({ name }) => name === ELECT_PRIMARY_STEP);

const selectProcedure = ({ operation, members: { quorum } }: OperationSituation): OperationProcedure => {
  const { status } = operation;
  const hasStarted = status?.phase === "Running";
  return (hasStarted ? isElection(status) : quorum.alive >= quorum.needed)
    ? electionProcedure
    : quorumRecoveryProcedure;
};

export const failoverProcedure: OperationProcedure = {
  begin: (situation) => selectProcedure(situation).begin(situation),
  decideNext: (situation) => selectProcedure(situation).decideNext(situation),
  canEndImmediately: (record) =>
    (isElection(record) ? electionProcedure : quorumRecoveryProcedure).canEndImmediately(record),
  cancel: (situation) => selectProcedure(situation).cancel(situation),
  onTimeout: (situation, end) => selectProcedure(situation).onTimeout?.(situation, end) ?? {},
  applyEffect: async (context, situation, effect) =>
    selectProcedure(situation).applyEffect?.(context, situation, effect),
};
