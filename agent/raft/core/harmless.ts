/**
 * Handles transactions that changed no data, such as FLUSH STATUS on a replica (protocol.md, Harmless
 * transactions). The member that logged one reads it, heartbeats and their replies spread the result, and the
 * leader commits an empty transaction with the same GTID, so that every member ends up with the same set.
 */
import { listFirstGtids, parseGtidSet, type GtidText } from "../../../api/mysql/gtid";
import {
  buildLogSummary,
  containsGtidText,
  selectGtidsFromServer,
  subtractGtidText,
  unionGtidText,
} from "./logComparison";
import { persistState, startMysqldAction, withoutActions } from "./state";
import type { RaftEvent, RaftLogSummary, RaftState, RaftStepInput, RaftStepResult } from "./types";

const MAX_EMPTY_TRANSACTIONS_PER_ACTION = 100;
const COMMIT_RETRY_MS = 1_000;
/** A transaction that could not be read counts as a data change, but the error may be temporary. */
const REREAD_MS = 10_000;

export const withHarmless = ({ harmless }: RaftState, gtids: GtidText): GtidText =>
  harmless === undefined ? gtids : unionGtidText(gtids, harmless);

export const withoutHarmless = ({ harmless = "" }: RaftState, gtids: GtidText): GtidText =>
  subtractGtidText(gtids, harmless);

export const learnHarmless = (state: RaftState, gtids = ""): RaftState =>
  containsGtidText(state.harmless ?? "", gtids) ? state : { ...state, harmless: withHarmless(state, gtids) };

export const findUnannouncedHarmless = ({ harmless = "" }: RaftState, announced = ""): GtidText | undefined =>
  subtractGtidText(harmless, announced) || undefined;

/** I11: returns what a candidate must have in order to get this member's vote. */
export const buildRequiredLog = (state: RaftState): RaftLogSummary =>
  buildLogSummary(state.durable, withoutHarmless(state, state.received));

/** Checks whether any of the GTIDs, none of which is known to be harmless, was read recently. */
const includesDataChange = ({ classified, observedAt = 0 }: RaftState, gtids: GtidText): boolean =>
  classified !== undefined &&
  observedAt - classified.at < REREAD_MS &&
  !containsGtidText(subtractGtidText(gtids, classified.gtids), gtids);

/** Reads the transactions if all of them could be harmless. */
function classify(state: RaftState, gtids: GtidText): RaftStepResult {
  if (gtids === "" || state.isClassifying === true || state.mysqld !== "running")
    return withoutActions(state);
  const areLocal = containsGtidText(selectGtidsFromServer(gtids, state.serverUuid), gtids);
  return areLocal && !includesDataChange(state, gtids)
    ? [{ ...state, isClassifying: true }, [startMysqldAction(state, { name: "classify", gtids })]]
    : withoutActions(state);
}

/**
 * Looks for GTIDs from this replica's own server that the leader was not elected with and cannot have written
 * since. If one of them changed data, following again runs the full comparison and closes the member (I9).
 * Otherwise only the next failover would notice, and clients would read the wrong data until then.
 */
export function checkLocalTransactions(state: RaftState): RaftStepResult {
  const { role, received, serverUuid, durable } = state;
  // An agent before 0.6.0 quarantines a member regardless of what its transactions contain.
  if (durable.errantGtids !== "") return classify(state, durable.errantGtids);
  if (role.role !== "follower" || role.followStatus !== "done" || role.lastHeartbeat === undefined)
    return withoutActions(state);
  const own = selectGtidsFromServer(received, serverUuid);
  const local = withoutHarmless(state, subtractGtidText(own, role.lastHeartbeat.electedSet));
  return includesDataChange(state, local)
    ? withoutActions({ ...state, role: { ...role, followStatus: "no" } })
    : classify(state, local);
}

/** A rejected candidate asks again, and by then this member knows whether the difference matters. */
export function classifyMissingFromCandidate(state: RaftState, candidate: RaftLogSummary): RaftStepResult {
  const { lastTerm, received } = buildRequiredLog(state);
  return lastTerm === candidate.lastTerm
    ? classify(state, subtractGtidText(received, candidate.received))
    : withoutActions(state);
}

export function onTransactionsClassified(
  state: RaftState,
  { gtids, harmless }: Extract<RaftEvent, { type: "classified" }>,
): RaftStepResult {
  const next = learnHarmless(
    { ...state, classified: { gtids, at: state.observedAt ?? 0 }, isClassifying: undefined },
    harmless,
  );
  return persistState(next, { errantGtids: subtractGtidText(state.durable.errantGtids, harmless) });
}

/** Called after a round of heartbeats, which has told the followers that these GTIDs are not errant. */
export function commitHarmlessGtids(state: RaftState, { now }: RaftStepInput): RaftStepResult {
  const { role, harmless } = state;
  if (harmless === undefined || role.role !== "leader" || role.phase !== "open") return withoutActions(state);
  if (role.pendingSwitchover !== undefined || now < (role.commitEmptyAt ?? now)) return withoutActions(state);
  const missing = subtractGtidText(subtractGtidText(harmless, role.committedHarmless ?? ""), role.electedSet);
  if (missing === "") return withoutActions(state);
  const gtids = listFirstGtids(parseGtidSet(missing), MAX_EMPTY_TRANSACTIONS_PER_ACTION).join(",");
  return [
    { ...state, role: { ...role, commitEmptyAt: Infinity } },
    [startMysqldAction(state, { name: "commitEmpty", gtids })],
  ];
}

export function onEmptyTransactionsCommitted(state: RaftState, gtids: GtidText): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const committedHarmless = unionGtidText(role.committedHarmless ?? "", gtids);
  return withoutActions({ ...state, role: { ...role, committedHarmless, commitEmptyAt: undefined } });
}

export function onEmptyTransactionsFailed(state: RaftState, { now }: RaftStepInput): RaftStepResult {
  const { role } = state;
  return withoutActions(
    role.role === "leader" ? { ...state, role: { ...role, commitEmptyAt: now + COMMIT_RETRY_MS } } : state,
  );
}
