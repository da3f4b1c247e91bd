/**
 * Recovery from the loss of the majority: one member continues alone, as another cluster (protocol.md, Quorum loss). Only a person may ask for it. The new cluster id makes everything void that the lost
 * members say if they come back. They learn from the intent that their cluster was replaced, give up their
 * data and are cloned.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { removedVotersAfter } from "./stopAcknowledging";
import { chain, deadline, follower, persist, unchanged, verb } from "./state";
import { NO_TAIL } from "./startWithTail";
import { fence, leaderIsAlive, resign, standSoon } from "./term";
import type { Configuration, Durable, Event, Input, State, Step } from "./types";

/**
 * Why this member cannot continue alone, as a sentence for people; undefined = it can. `now`: monotonic ms.
 */
export function recoveryRefusal(state: State, now: number): string | undefined {
  const { durable, role } = state;
  const name = instanceOfMember(durable.memberId);
  if (state.dataless) return `${name} is a witness: it holds no data`;
  if (durable.clusterId === "" || durable.config === undefined) return `${name} belongs to no cluster yet`;
  if (durable.cloning) return `${name} has no data of its own: its clone is not whole`;
  if (durable.quarantined !== "") return `${name} has diverged: choose another, or rebuild it`;
  if (state.mysqld !== "running") return `mysqld of ${name} does not run (${state.mysqld})`;
  if (role.role === "leader") return `${name} leads: nothing is lost`;
  const heard = role.role === "follower" && role.leader !== undefined;
  return heard && leaderIsAlive(state, 0, { now, chance: 0 })
    ? `${name} hears a leader: nothing is lost`
    : undefined;
}

/** The member as the only one of a new cluster, which replaces the one that it was of. */
export function aloneAs(
  durable: Durable,
  clusterId: string,
): Pick<Durable, "clusterId" | "former" | "term" | "vote" | "config" | "abstain" | "left"> {
  const term = durable.term + 1;
  const { memberId } = durable;
  const config: Configuration = { term, version: 1, voters: [memberId], witnesses: [], k: 0 };
  const former = [...durable.former, durable.clusterId];
  // Receivers of the other members may still be connected to this one, and do not know of the new cluster.
  const left = removedVotersAfter(durable, config);
  return { clusterId, former, term, vote: memberId, config, abstain: false, left };
}

/** Step two: what only the lost members hold is given up. */
export function onRecover(
  state: State,
  { clusterId }: Extract<Event, { type: "recover" }>,
  input: Input,
): Step {
  const { durable } = state;
  const known = clusterId === durable.clusterId || durable.former.includes(clusterId);
  if (known || recoveryRefusal(state, input.now) !== undefined) return unchanged(state);
  const next = aloneAs(durable, clusterId);
  return chain(
    persist(state, next),
    (now) => unchanged(withoutPeers(now)),
    fence,
    (now) => [
      standSoon(now, input),
      [
        verb(now, { verb: "stopReceiver" }),
        {
          do: "announce",
          event: { what: "Recovered", clusterId, former: durable.clusterId, term: next.term },
        },
      ],
    ],
  );
}

const withoutPeers = (state: State): State => ({
  ...deadline(state, { hello: undefined, recover: undefined }),
  role: follower(),
  ballot: undefined,
  preVotes: [],
  observers: [],
  hellos: {},
});

/** Whether the intent belongs to the cluster that replaced this member's: then this member was lost. */
export const isSuperseded = (
  { durable }: State,
  { clusterId, former }: Extract<Event, { type: "intent" }>,
): boolean =>
  durable.clusterId !== "" && clusterId !== durable.clusterId && former.includes(durable.clusterId);

/**
 * This member is not part of the new cluster: what it acknowledged since is given up. It keeps its term (I3);
 * its data is rebuilt from the new leader.
 */
export function joinSuccessor(state: State, clusterId: string, input: Input): Step {
  const { durable, dataless } = state;
  const lost = dataless ? {} : { ...NO_TAIL, cloning: true, abstain: true };
  return chain(
    resign(state, `the cluster goes on as ${clusterId}, without this member`, input),
    (now) =>
      persist(now, {
        clusterId,
        former: [...durable.former, durable.clusterId],
        config: undefined,
        left: removedVotersAfter(durable, undefined),
        ...lost,
      }),
    (now) => unchanged(withoutPeers(now)),
    // It serves no client until it is cloned, so it is fenced as if it were writable.
    (now) => (now.mysqld === "running" ? closed(now) : unchanged(now)),
  );
}

const closed = (state: State): Step =>
  chain(fence({ ...state, writable: true }), (now) => [now, [verb(now, { verb: "stopReceiver" })]]);
