/**
 * The failover operation restores a primary. With quorum, it holds an election (election.ts). After quorum
 * loss, one surviving member forms a new cluster (quorumRecovery.ts). The choice is made once, when the
 * operation starts.
 */
import { delegateToProcedure, type OperationProcedure, type OperationSituation } from "./decision";
import { ELECT_PRIMARY_STEP, electionProcedure } from "./election";
import { quorumRecoveryProcedure } from "./quorumRecovery";
import type { OperationStatus } from "./status";

const isElection = ({ steps = [] }: OperationStatus): boolean =>
  steps.some(({ name }) => name === ELECT_PRIMARY_STEP);

const selectProcedure = ({ operation, members }: OperationSituation): OperationProcedure => {
  const { status } = operation;
  const hasStarted = status?.phase === "Running";
  return (hasStarted ? isElection(status) : !members.needsRecovery)
    ? electionProcedure
    : quorumRecoveryProcedure;
};

export const failoverProcedure: OperationProcedure = {
  ...delegateToProcedure(selectProcedure),
  canEndImmediately: (record) =>
    (isElection(record) ? electionProcedure : quorumRecoveryProcedure).canEndImmediately(record),
};
