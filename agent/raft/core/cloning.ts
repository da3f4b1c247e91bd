/**
 * Replaces a member's data with a donor's. Transactions that the leader does not have are reported before
 * they are removed.
 */
import { computeBackoffMs } from "../../../utils/backoff";
import { normaliseFailureReason } from "./electionBackOff";
import {
  startExclusiveMysqldAction,
  chainSteps,
  isVoter,
  withDeadlines,
  persistState,
  withoutActions,
  announceEvent,
  startMysqldAction,
} from "./state";
import { withHarmless } from "./harmless";
import { buildMarkerGtidRange } from "./logComparison";
import { NO_UNACKNOWLEDGED_TAIL } from "./startWithTail";
import type {
  ElectedLeaderInfo,
  RaftEvent,
  FollowerRole,
  HeartbeatMessage,
  RaftStepInput,
  AbortedClones,
  RaftState,
  RaftStepResult,
} from "./types";

/**
 * The delay after an aborted clone. Aborted clones are counted separately from other failures: a member whose
 * missing transactions have been purged everywhere follows briefly before each attempt, which resets the
 * other count.
 */
const CLONE_BACKOFF_MS = { first: 1_000, max: 15_000, maxWhileBusy: 10_000 } as const;
/** Aborted clones older than this are not counted. */
const BACKOFF_RESET_MS = 60_000;

/** The flags of a member whose data has been given up. */
export const NEEDS_CLONE = { abstain: true, cloning: true, recoverable: undefined } as const;

/** Extracts what a follower needs in order to compare its data with the leader's. */
export const getElectedLeaderInfo = (state: RaftState, heartbeat: HeartbeatMessage): ElectedLeaderInfo => ({
  leader: heartbeat.from,
  electedSet: withHarmless(state, heartbeat.electedSet),
  leaderUuid: heartbeat.serverUuid,
  clusterId: heartbeat.clusterId,
  markers: buildMarkerGtidRange(heartbeat.clusterId, heartbeat.term),
});

/**
 * No data is given up for a leader that is still applying its relay log. Its applier may fail, and this member
 * may then have the only copy that can open.
 */
export const canStartClone = ({ role }: RaftState): boolean =>
  role.role === "follower" && role.lastHeartbeat?.receivable === true;

/**
 * The flags are persisted and the receiver is stopped before the data is removed, because the transactions
 * that the member acknowledged are removed with it. So are any that no leader has: the action always looks
 * for those, and `onTransactionsDiscarded` reports them.
 */
export function startClone(state: RaftState, options: { readonly onlyIfSaved?: true } = {}): RaftStepResult {
  if (state.role.role !== "follower" || state.role.lastHeartbeat === undefined || !canStartClone(state))
    return withoutActions(state);
  const { lastHeartbeat } = state.role;
  const donor = lastHeartbeat.donor === state.durable.memberId ? lastHeartbeat.from : lastHeartbeat.donor;
  const role: FollowerRole = {
    ...state.role,
    followStatus: "no",
    marker: undefined,
    markerRequestedAt: undefined,
  };
  const { abstain, cloning } = state.durable;
  const avoidsLeader =
    lastHeartbeat.isCorrupt === true &&
    (donor !== lastHeartbeat.from || !mayCloneCorruptLeader(state, lastHeartbeat));
  return chainSteps(persistState(state, NEEDS_CLONE), (current) =>
    startExclusiveMysqldAction(
      { ...current, role, beforeClone: { abstain, cloning } },
      "cloning",
      // A leader that cannot open yet may be waiting for this clone.
      startMysqldAction(current, {
        name: "clone",
        ...getElectedLeaderInfo(state, lastHeartbeat),
        donor,
        ...options,
        ...(lastHeartbeat.open ? {} : { urgent: true }),
        ...(avoidsLeader ? { avoidsLeader } : {}),
        // A voter must return at once, because its vote may be needed.
        ...(isVoter(state) ? {} : { mayWait: true }),
      }),
    ),
  );
}

/**
 * A corrupt leader is the last resort of a voter. One that still has data may have the only intact copy, which it
 * gives up only if the leader cannot open without it.
 */
const mayCloneCorruptLeader = (state: RaftState, { open, config }: HeartbeatMessage): boolean =>
  isVoter(state) && (state.durable.cloning || (!open && config.k > 0));

/**
 * Resumes an interrupted clone, which may already have removed all data. Any errant transactions have either
 * been saved completely or are still present.
 */
export const resumeClone = (state: RaftState): RaftStepResult =>
  startClone(state, state.durable.errantGtids === "" ? {} : { onlyIfSaved: true });

/**
 * No donor responded. The member still has everything that it acknowledged, and the others may need its vote
 * if the leader is lost. Any tail is now committed in the storage engine, because the clone had to start
 * mysqld.
 */
export function onCloneAborted(
  state: RaftState,
  { reason, isDonorBusy = false, hasWaited = false }: Extract<RaftEvent, { type: "cloneAborted" }>,
  input: RaftStepInput,
): RaftStepResult {
  if (state.mysqld !== "cloning") return withoutActions(state);
  const failures = state.failures + 1;
  const replaysAllHistory = state.replaysAllHistory === true || !isDonorBusy;
  const before = getRecentAbortedClones(state, input);
  // A donor that is busy with another member is not an error and will soon be free.
  const isNewCause = !isDonorBusy && !before.causes.includes(normaliseFailureReason(reason));
  const maxMs = isDonorBusy ? CLONE_BACKOFF_MS.maxWhileBusy : CLONE_BACKOFF_MS.max;
  const delayMs = hasWaited
    ? 0
    : computeBackoffMs({ initialMs: CLONE_BACKOFF_MS.first, maxMs }, before.count);
  const abortedClones: AbortedClones = {
    count: hasWaited ? 0 : before.count + 1,
    retryAt: input.now + delayMs,
    causes: isNewCause ? [...before.causes, normaliseFailureReason(reason)] : before.causes,
  };
  const running: RaftState = {
    ...state,
    mysqld: "running",
    acknowledging: false,
    failures,
    replaysAllHistory,
    abortedClones,
  };
  const next = withDeadlines(running, { retry: abortedClones.retryAt });
  return chainSteps(
    persistState(next, { ...state.beforeClone, isTailCommitted: state.durable.mayHaveTail }),
    (current) => [
      current,
      [
        ...announceEvent({ type: "VerbFailed", verb: "clone", reason }),
        ...(isNewCause ? announceEvent({ type: "CloneFailed", reason }) : []),
      ],
    ],
  );
}

const getRecentAbortedClones = (
  { abortedClones }: RaftState,
  { now }: RaftStepInput,
): Omit<AbortedClones, "retryAt"> =>
  abortedClones !== undefined && now - abortedClones.retryAt < BACKOFF_RESET_MS
    ? abortedClones
    : { count: 0, causes: [] };

/** A new leader may have what the previous one did not, so the member retries immediately. */
export function resetCloneBackoff(state: RaftState): RaftState {
  const { abortedClones } = state;
  const { recoverable, cloning } = state.durable;
  if (recoverable === true) return withDeadlines(state, { retry: undefined });
  if (abortedClones === undefined) return cloning ? withDeadlines(state, { retry: undefined }) : state;
  return withDeadlines({ ...state, abortedClones: { ...abortedClones, count: 0 } }, { retry: undefined });
}

export function onTransactionsDiscarded(
  state: RaftState,
  { gtids, savedCopyMessage }: Extract<RaftEvent, { type: "discarded" }>,
): RaftStepResult {
  const before = state.discarded ?? [];
  if (before.includes(gtids)) return withoutActions(state);
  return [
    { ...state, discarded: [...before, gtids] },
    announceEvent({ type: "TransactionsDiscarded", gtids, savedCopyMessage }),
  ];
}

/**
 * A member that again has everything it acknowledged stops abstaining immediately, because its leader may
 * have failed in the meantime.
 */
export function onCloneFinished(
  state: RaftState,
  result: Extract<RaftEvent, { type: "cloned" }>,
): RaftStepResult {
  if (state.mysqld !== "cloning") return withoutActions(state);
  const abstain = !result.hasAllReceived || state.beforeClone?.abstain !== false;
  const named = state.role.role === "follower" ? state.role.lastHeartbeat?.donor : undefined;
  const donor = result.donor ?? named ?? "";
  return chainSteps(
    persistState(
      {
        // The backoff from earlier aborted clones must not delay following.
        ...withDeadlines(state, { retry: undefined }),
        mysqld: "running",
        wasJustCloned: true,
        failures: 0,
        replaysAllHistory: false,
        acknowledging: false,
        hasJoined: false,
        abortedClones: undefined,
      },
      { ...NO_UNACKNOWLEDGED_TAIL, abstain, cloning: false, errantGtids: "" },
    ),
    (current) => [current, announceEvent({ type: "Cloned", donor })],
  );
}

/** Returns why the member cannot be cloned now, as text that follows its name. */
export function findRebuildBlocker(state: RaftState): string | undefined {
  if (state.dataless) return "is a witness and has no data";
  if (state.role.role === "leader") return "is the primary";
  // The clone must not overlap a start, a rewind or another clone.
  if (state.mysqld !== "running" && state.mysqld !== "down") return `is ${state.mysqld}`;
  return canStartClone(state) ? undefined : "is waiting for a primary that has applied its relay log";
}

/** An administrator or a policy has requested that the member's data be replaced. */
export const onRebuildRequested = (state: RaftState, serverUuid = state.serverUuid): RaftStepResult =>
  serverUuid === state.serverUuid && findRebuildBlocker(state) === undefined
    ? startClone(state)
    : withoutActions(state);
