/** The individual steps of a configuration change. */
import { computeBackoffMs } from "../../lib/backoff";
import { isSoleVoter, renewLease, sendHeartbeats } from "./sendHeartbeats";
import { containsText, markerOf } from "./logComparison";
import { chain, persist, unchanged, verb } from "./state";
import type { Change, Configuration, Input, Leader, MemberId, Peer, State, Step } from "./types";

/** The delay before an abandoned addition is retried. */
const ADDITION_BACKOFF = { initialMs: 2_000, maxMs: 60_000 } as const;

/**
 * Counts the members in `ids` that report having the change's marker. This uses reports, not
 * acknowledgements. An abstaining member counts, as its acknowledgements do, because it lost only older data.
 */
export function holdersOf({ role, durable }: State, { marker }: Change, ids: readonly MemberId[]): number {
  if (role.role !== "leader" || marker === undefined) return 0;
  const holds = (peer: Peer | undefined): boolean =>
    peer !== undefined && peer.receiving === durable.term && containsText(peer.received, marker);
  return ids.filter((id) => holds(role.peers[id])).length;
}

/** Persists the configuration and immediately sends it to all members. */
export function install(state: State, config: Configuration, input: Input, left = state.durable.left): Step {
  return chain(
    renewLease(state, input),
    limitSoleVoterLease,
    (current) => persist(current, { config, left }),
    (current) => sendHeartbeats(current, input),
  );
}

/** The watchdog must enforce the lease again before a second voter joins (I7). */
function limitSoleVoterLease(state: State): Step {
  const { role, writable } = state;
  if (role.role !== "leader" || !writable || !isSoleVoter(state)) return unchanged(state);
  return [state, [{ do: "lease", until: role.leaseUntil }]];
}

export function mark(state: State, change: Change, input: Input): Step {
  const { role, durable } = state;
  if (role.role !== "leader") return unchanged(state);
  const markers = role.markers + 1;
  const marker = markerOf(durable.clusterId, durable.term, markers);
  const marking = role.marking + 1;
  const next: State = { ...state, role: { ...role, markers, marking, change: { ...change, marker } } };
  return chain([next, [verb(next, { verb: "mark", to: durable.memberId, marker })]], (current) =>
    sendHeartbeats(current, input),
  );
}

export function setAcks(state: State, k: number): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  return [{ ...state, role: { ...role, acks: undefined } }, [verb(state, { verb: "setAcks", k })]];
}

export function enter(state: State, change: Change): Step {
  return state.role.role === "leader"
    ? unchanged({ ...state, role: { ...state.role, change } })
    : unchanged(state);
}

export const done = (state: State): Step => unchanged(withoutChange(state));

export function withoutChange(state: State): State {
  return state.role.role === "leader" ? { ...state, role: { ...state.role, change: undefined } } : state;
}

/** The next step lowers k again, because the current configuration does not require the raised value. */
export function giveUp(state: State, { now }: Input): Step {
  const next = withoutChange(state);
  if (next.role.role !== "leader") return unchanged(next);
  const givenUp = next.role.givenUp + 1;
  const changeAfter = now + computeBackoffMs(ADDITION_BACKOFF, givenUp - 1);
  return unchanged({ ...next, role: { ...next.role, givenUp, changeAfter } });
}

/**
 * k is not raised while a marker's commit is waiting. With a higher k, that commit would wait for the new
 * member, which joins only after the next marker, and markers are written sequentially (protocol.md,
 * Membership).
 */
export function raise(
  state: State,
  { marking }: Leader,
  { change, k }: { readonly change: Change; readonly k: number },
  { now: since }: Input,
): Step {
  if (marking > 0) return unchanged(state);
  return chain(enter(state, { ...change, stage: "raising", since }), (current) => setAcks(current, k));
}
