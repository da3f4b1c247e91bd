/**
 * Switches online between commits that wait for replicas (`topology: raft`) and commits that do not
 * (`async`). See protocol.md, Asynchronous clusters. The mode is part of the configuration, so every leader
 * uses the same mode, whichever intent it has received.
 */
import { done, enter, giveUp, holdersOf, install, mark, raise } from "./changeSteps";
import { isAlive, safeK } from "./eligibleMembers";
import { countMissing } from "./logComparison";
import { chain, dataVoters, persist, unchanged } from "./state";
import type { Change, Configuration, Input, MemberId, State, Step } from "./types";

/** Commits are blocked while semi-sync is being enabled. */
const GUARD_LIMIT_MS = 1_500;
/** A replica that is further behind would block writers for longer than the timeout. */
const LACKS_MAX = 10_000;

/**
 * Returns an open leader's next step, or undefined if the mode matches the intent or cannot be changed yet.
 */
export function changeMode(state: State, input: Input): Step | undefined {
  const { role, intent, durable } = state;
  const { config } = durable;
  if (role.role !== "leader" || config === undefined) return undefined;
  const isWantedLossy = intent?.lossy !== undefined;
  if (isWantedLossy === (config.lossy === true)) return undefined;
  if (isWantedLossy) {
    // The flag must be on disk before the first commit that only this member has.
    return chain(persist(state, { lossy: true }), (current) =>
      install(current, { ...config, version: config.version + 1, lossy: true, k: 0 }, input),
    );
  }
  if (safeK(config) === 0) return guarded(state, config, input);
  const { now: since } = input;
  const change: Change = { kind: "guard", member: durable.memberId, stage: "raising", since };
  return canGuard(state, config, since) ? enter(state, change) : undefined;
}

/** Checks whether commits would be acknowledged promptly if they started to wait now. */
function canGuard(state: State, config: Configuration, now: number): boolean {
  const { role, durable, received } = state;
  if (role.role !== "leader") return false;
  const follows = (id: MemberId): boolean => {
    const peer = role.peers[id];
    if (peer?.receiving !== durable.term || !isAlive(state, id, now)) return false;
    return countMissing(received, peer.received) <= LACKS_MAX;
  };
  return othersWithData(state, config).filter(follows).length >= safeK(config);
}

const othersWithData = ({ durable }: State, config: Configuration): readonly MemberId[] =>
  dataVoters(config).filter((id) => id !== durable.memberId);

/**
 * First commits start to wait. Then enough replicas must have a marker, and therefore every earlier commit.
 * Only then does the configuration guarantee durability.
 */
export function continueGuarding(state: State, change: Change, input: Input): Step {
  const { role, durable, intent } = state;
  const { config } = durable;
  if (role.role !== "leader" || config === undefined || change.stage === "spreading") return done(state);
  if (intent?.lossy !== undefined || input.now - change.since >= GUARD_LIMIT_MS) return giveUp(state, input);
  const k = safeK(config);
  if (role.acks !== k) return raise(state, role, { change, k }, input);
  if (change.stage === "raising")
    return enter(state, { ...change, stage: "holding", marker: undefined, since: input.now });
  if (change.marker === undefined) return mark(state, change, input);
  return holdersOf(state, change, othersWithData(state, config)) < k
    ? unchanged(state)
    : chain(guarded(state, config, input), (current) =>
        enter(current, { ...change, stage: "spreading", since: input.now }),
      );
}

const guarded = (state: State, config: Configuration, input: Input): Step =>
  chain(persist(state, { lossy: undefined }), (current) =>
    install(current, { ...config, version: config.version + 1, lossy: undefined, k: safeK(config) }, input),
  );
