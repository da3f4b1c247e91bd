/** The public interface of the Raft core. types.ts has the caller's contract. */
export { step, nextDeadline } from "./step";
export { dataVoters, freshDurable, initialState, isVoter } from "./state";
export { SAVE_POLL_MS, stepWhileSaving } from "./keepAlive";
export { tuningOf } from "./timing";
export { LAG_MAX_MS, transferRefusal } from "./transfer";
export { recoveryRefusal } from "./majorityLost";
export { waitsForLeader } from "./startWithTail";
export { leaderOf } from "./term";
export { changeWaitsFor, membershipWaitsFor } from "./waitReasons";
export { secondZoneOf } from "./zones";
export { isLossy } from "./lossy";
export { logSummaryOf } from "./logComparison";
export type * from "./types";
