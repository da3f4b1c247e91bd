/**
 * Replaces a member's data with a donor's. Transactions that the leader does not have are reported before
 * they are removed.
 */
import { computeBackoffMs } from "../../lib/backoff";
import { kindOf } from "./electionBackOff";
import { giveMysqldTo, chain, deadline, persist, unchanged, announce, verb } from "./state";
import { markersOf } from "./logComparison";
import { NO_TAIL } from "./startWithTail";
import type { Elected, Event, Follower, Heartbeat, Input, RefusedClones, State, Step } from "./types";

/**
 * The delay after an aborted clone. Aborted clones are counted separately from other failures: a member whose
 * missing transactions have been purged everywhere follows briefly before each attempt, which resets the
 * other count.
 */
const PAUSE_MS = { first: 1_000, max: 15_000, maxWhileBusy: 10_000 } as const;
/** Aborted clones older than this are not counted. */
const FORGOTTEN_MS = 60_000;

/** Extracts what a follower needs in order to compare its data with the leader's. */
export const elected = ({ from, electedSet, serverUuid, clusterId, term }: Heartbeat): Elected => ({
  leader: from,
  electedSet,
  leaderUuid: serverUuid,
  clusterId,
  markers: markersOf(clusterId, term),
});

/**
 * The flags are persisted and the receiver is stopped before the data is removed, because the transactions
 * that the member acknowledged are removed with it. So are any that no leader has: the action always looks
 * for those, and `onTransactionsDiscarded` reports them.
 */
export function clone(state: State, how: { readonly onlyIfKept?: true } = {}): Step {
  if (state.role.role !== "follower" || state.role.heard === undefined) return unchanged(state);
  const { heard } = state.role;
  const donor = heard.donor === state.durable.memberId ? heard.from : heard.donor;
  const role: Follower = { ...state.role, follow: "no", marker: undefined, markerAskedAt: undefined };
  const { abstain, cloning } = state.durable;
  return chain(persist(state, { abstain: true, cloning: true }), (current) =>
    giveMysqldTo(
      { ...current, role, beforeClone: { abstain, cloning } },
      "cloning",
      // A leader that cannot open yet may be waiting for this clone. After a power loss, all replicas are
      // cloned.
      verb(current, {
        verb: "clone",
        ...elected(heard),
        donor,
        ...how,
        ...(heard.open ? {} : { urgent: true }),
      }),
    ),
  );
}

/**
 * Resumes an interrupted clone, which may already have removed all data. Any errant transactions have either
 * been saved completely or are still present.
 */
export const resumeClone = (state: State): Step =>
  clone(state, state.durable.quarantined === "" ? {} : { onlyIfKept: true });

/**
 * No donor responded. The member still has everything that it acknowledged, and the others may need its vote
 * if the leader is lost. Any tail is now committed in the storage engine, because the clone had to start
 * mysqld.
 */
export function onCloneAborted(
  state: State,
  { reason, busy = false }: Extract<Event, { type: "cloneAborted" }>,
  input: Input,
): Step {
  if (state.mysqld !== "cloning") return unchanged(state);
  const failures = state.failures + 1;
  const replays = state.replays === true || !busy;
  const before = lately(state, input);
  // A donor that is busy with another member is not an error and will soon be free.
  const isNews = !busy && !before.causes.includes(kindOf(reason));
  const maxMs = busy ? PAUSE_MS.maxWhileBusy : PAUSE_MS.max;
  const refusedClones: RefusedClones = {
    times: before.times + 1,
    until: input.now + computeBackoffMs({ initialMs: PAUSE_MS.first, maxMs }, before.times),
    causes: isNews ? [...before.causes, kindOf(reason)] : before.causes,
  };
  const running: State = {
    ...state,
    mysqld: "running",
    acknowledging: false,
    failures,
    replays,
    refusedClones,
  };
  const next = deadline(running, { retry: refusedClones.until });
  return chain(persist(next, { ...state.beforeClone, uncut: state.durable.tail }), (current) => [
    current,
    [
      ...announce({ what: "VerbFailed", verb: "clone", reason }),
      ...(isNews ? announce({ what: "CloneFailed", reason }) : []),
    ],
  ]);
}

const lately = ({ refusedClones }: State, { now }: Input): Omit<RefusedClones, "until"> =>
  refusedClones !== undefined && now - refusedClones.until < FORGOTTEN_MS
    ? refusedClones
    : { times: 0, causes: [] };

/** A new leader may have what the previous one did not, so the member retries immediately. */
export function askNextLeader(state: State): State {
  const { refusedClones } = state;
  if (refusedClones === undefined) return state;
  return deadline({ ...state, refusedClones: { ...refusedClones, times: 0 } }, { retry: undefined });
}

export function onDiscarded(state: State, { gtids, kept }: Extract<Event, { type: "discarded" }>): Step {
  const before = state.discarded ?? [];
  if (before.includes(gtids)) return unchanged(state);
  return [
    { ...state, discarded: [...before, gtids] },
    announce({ what: "TransactionsDiscarded", gtids, kept }),
  ];
}

/**
 * A member that again has everything it acknowledged stops abstaining immediately, because its leader may
 * have failed in the meantime.
 */
export function onCloned(state: State, complete: boolean): Step {
  if (state.mysqld !== "cloning") return unchanged(state);
  const abstain = !complete || state.beforeClone?.abstain !== false;
  const donor = state.role.role === "follower" ? (state.role.heard?.donor ?? "") : "";
  return chain(
    persist(
      {
        // The backoff from earlier aborted clones must not delay following.
        ...deadline(state, { retry: undefined }),
        mysqld: "running",
        copied: true,
        failures: 0,
        replays: false,
        acknowledging: false,
        joined: false,
        refusedClones: undefined,
      },
      { ...NO_TAIL, abstain, cloning: false, quarantined: "" },
    ),
    (current) => [current, announce({ what: "Cloned", donor })],
  );
}

/** An administrator or a policy has requested that the member's data be replaced. */
export function onRebuild(state: State): Step {
  // The clone must not overlap a start, a rewind or another clone.
  const idle = state.mysqld === "running" || state.mysqld === "down";
  if (state.dataless || state.role.role !== "follower" || state.role.heard === undefined || !idle)
    return unchanged(state);
  return clone(state);
}
