/**
 * The failover operation restores a primary. With quorum, it holds an election (election.ts). After quorum
 * loss, one surviving member forms a new cluster (quorumRecovery.ts). The choice is made once, when the
 * operation starts.
 */
import type { Procedure, Situation } from "./decision";
import { ELECT, electAgain } from "./electAgain";
import { goOnAlone } from "./goOnAlone";

const isElection = ({ steps = [] }: NonNullable<Situation["operation"]["status"]>): boolean =>
  steps.some(({ name }) => name === ELECT);

const of = ({ operation, members: { quorum } }: Situation): Procedure => {
  const { status } = operation;
  const isBegun = status?.phase === "Running";
  return (isBegun ? isElection(status) : quorum.alive >= quorum.needed) ? electAgain : goOnAlone;
};

export const failover: Procedure = {
  begin: (situation) => of(situation).begin(situation),
  next: (situation) => of(situation).next(situation),
  isWhole: (record) => (isElection(record) ? electAgain : goOnAlone).isWhole(record),
  cancel: (situation) => of(situation).cancel(situation),
  giveUp: (situation, end) => of(situation).giveUp?.(situation, end) ?? {},
  act: async (context, situation, effect) => of(situation).act?.(context, situation, effect),
};
