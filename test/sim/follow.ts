/** Implements the `follow` action on the mysqld model. The other actions are in actions.ts. */
import type { RaftTerm, MysqldAction } from "../../agent/raft/core";
import { findErrantGtids } from "../../agent/raft/mysqld/gtidSets";
import { SimulatedReceiverThread } from "./replication";
import {
  SimulatedActionError,
  type SimulatedActionSteps,
  type SimulatedActionHost,
  type DelayOrCondition,
} from "./actionHost";

const MAX_REPLAYED_TRANSACTIONS = 50;

type FollowAction = Extract<MysqldAction, { verb: "follow" }>;

export function* simulateFollowAction(
  host: SimulatedActionHost,
  term: RaftTerm,
  verb: FollowAction,
): SimulatedActionSteps {
  yield host.random.between(0.5, 8);
  if (verb.isConnected && staysConnected(host, term, verb)) return [{ type: "followed", term }];
  return yield* restartReplication(host, term, verb);
}

function* restartReplication(
  host: SimulatedActionHost,
  term: RaftTerm,
  verb: FollowAction,
): SimulatedActionSteps {
  const { mysqld, random, bugs } = host;
  mysqld.receiver?.stop();
  mysqld.receiver = undefined;
  yield random.between(0.3, 4);
  disableSemiSyncOrKill(host);
  const errant = findErrantGtids(mysqld.received.text(), { ...verb, term });
  if (errant !== "" && !bugs.has("followsWithoutComparing")) {
    mysqld.offline = true;
    mysqld.disconnectClients();
    return [{ type: "diverged", term, errant }];
  }
  if (
    mysqld.received.text() === "" &&
    !verb.acknowledge &&
    verb.replay !== true &&
    needsClone(host, verb.leader)
  )
    return [{ type: "receiverLost", term, purged: true }];
  return yield* connect(host, term, verb);
}

function* connect(host: SimulatedActionHost, term: RaftTerm, verb: FollowAction): SimulatedActionSteps {
  const { mysqld, env, bugs } = host;
  if (verb.via !== undefined && !bugs.has("turnsWithMore")) yield* waitForTargetToCatchUp(host, verb.via);
  if (!bugs.has("repointsAtRest")) mysqld.applier = true;
  mysqld.changeSource();
  mysqld.applier = true;
  mysqld.volume.relaxed = true;
  const target = {
    name: host.getInstanceName(verb.via ?? verb.leader),
    term,
    acknowledge: verb.acknowledge || bugs.has("learnersAcknowledge"),
  };
  mysqld.receiver = new SimulatedReceiverThread(mysqld, target, env);
  mysqld.offline = false;
  env.wakeApplier(mysqld.name);
  host.onFollowed({ name: host.getInstanceName(verb.leader), term });
  const limit = host.now() + 100;
  while (verb.via !== undefined && mysqld.receiver?.connected === false && host.now() < limit) yield 2;
  return [{ type: "followed", term }];
}

function staysConnected(
  { mysqld, getInstanceName: instanceOf, onFollowed }: SimulatedActionHost,
  term: RaftTerm,
  verb: FollowAction,
): boolean {
  const { receiver } = mysqld;
  const name = instanceOf(verb.leader);
  if (!(receiver instanceof SimulatedReceiverThread) || receiver.target.name !== name || !receiver.connected)
    return false;
  if (findErrantGtids(mysqld.received.text(), { ...verb, term }) !== "") return false;
  receiver.target = { ...receiver.target, term };
  onFollowed({ name, term });
  return true;
}

function* waitForTargetToCatchUp(
  host: SimulatedActionHost,
  target: string,
): Generator<DelayOrCondition, void, void> {
  const { mysqld, env, now, random } = host;
  const name = host.getInstanceName(target);
  for (const limit = now() + 300; ; yield random.between(2, 20)) {
    const source = env.findMysqld(name);
    const isReachable = source?.up === true && env.network.canReach(name, mysqld.name);
    const executed = new Set(isReachable ? source.volume.binlog.slice(0, source.volume.committed) : []);
    if ([...mysqld.received.byGtid.values()].every((tx) => executed.has(tx))) return;
    if (now() > limit)
      throw new SimulatedActionError("the switchover target is missing transactions that this member has");
  }
}

/** Disabling semi-sync would return OK for waiting commits, so mysqld is killed if there are any. */
export function disableSemiSyncOrKill({ mysqld, kill }: SimulatedActionHost): void {
  if (mysqld.semisync && mysqld.waiting > 0) {
    kill();
    throw new SimulatedActionError("a commit was waiting for acknowledgement");
  }
  mysqld.disarm();
}

/** Models a leader whose history is purged or too long for an empty member to replay. */
function needsClone({ env, getInstanceName: instanceOf }: SimulatedActionHost, leader: string): boolean {
  const source = env.findMysqld(instanceOf(leader));
  return source?.up === true && source.volume.binlog.length > MAX_REPLAYED_TRANSACTIONS;
}
