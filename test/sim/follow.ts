/** Implements the `follow` action on the mysqld model. The other actions are in actions.ts. */
import type { Term, Verb } from "../../agent/raft";
import { errantOf } from "../../agent/replication/gtidSets";
import { Receiver } from "./replication";
import { VerbFailure, type Program, type VerbHost, type Wait } from "./verbHost";

const LONG_HISTORY = 50;

type FollowVerb = Extract<Verb, { verb: "follow" }>;

export function* follow(host: VerbHost, term: Term, verb: FollowVerb): Program {
  yield host.random.between(0.5, 8);
  if (verb.isConnected && staysConnected(host, term, verb)) return [{ type: "followed", term }];
  return yield* followAnew(host, term, verb);
}

function* followAnew(host: VerbHost, term: Term, verb: FollowVerb): Program {
  const { mysqld, random, bugs } = host;
  mysqld.receiver?.stop();
  mysqld.receiver = undefined;
  yield random.between(0.3, 4);
  disarm(host);
  const errant = errantOf(mysqld.received.text(), { ...verb, term });
  if (errant !== "" && !bugs.has("followsWithoutComparing")) {
    mysqld.offline = true;
    mysqld.cutClients();
    return [{ type: "diverged", term, errant }];
  }
  if (mysqld.received.text() === "" && !verb.acknowledge && verb.replay !== true && isLong(host, verb.leader))
    return [{ type: "receiverLost", term, purged: true }];
  return yield* connect(host, term, verb);
}

function* connect(host: VerbHost, term: Term, verb: FollowVerb): Program {
  const { mysqld, env, bugs } = host;
  if (verb.via !== undefined && !bugs.has("turnsWithMore")) yield* untilHeldBy(host, verb.via);
  if (!bugs.has("repointsAtRest")) mysqld.applier = true;
  mysqld.changeSource();
  mysqld.applier = true;
  mysqld.volume.relaxed = true;
  const target = {
    name: host.instanceOf(verb.via ?? verb.leader),
    term,
    acknowledge: verb.acknowledge || bugs.has("learnersAcknowledge"),
  };
  mysqld.receiver = new Receiver(mysqld, target, env);
  mysqld.offline = false;
  env.wake(mysqld.name);
  host.onFollowed({ name: host.instanceOf(verb.leader), term });
  const limit = host.now() + 100;
  while (verb.via !== undefined && mysqld.receiver?.connected === false && host.now() < limit) yield 2;
  return [{ type: "followed", term }];
}

function staysConnected({ mysqld, instanceOf, onFollowed }: VerbHost, term: Term, verb: FollowVerb): boolean {
  const { receiver } = mysqld;
  const name = instanceOf(verb.leader);
  if (!(receiver instanceof Receiver) || receiver.target.name !== name || !receiver.connected) return false;
  if (errantOf(mysqld.received.text(), { ...verb, term }) !== "") return false;
  receiver.target = { ...receiver.target, term };
  onFollowed({ name, term });
  return true;
}

function* untilHeldBy(host: VerbHost, successor: string): Generator<Wait, void, void> {
  const { mysqld, env, now, random } = host;
  const name = host.instanceOf(successor);
  for (const limit = now() + 300; ; yield random.between(2, 20)) {
    const source = env.mysqldOf(name);
    const answers = source?.up === true && env.network.up(name, mysqld.name);
    const executed = new Set(answers ? source.volume.binlog.slice(0, source.volume.committed) : []);
    if ([...mysqld.received.byGtid.values()].every((tx) => executed.has(tx))) return;
    if (now() > limit)
      throw new VerbFailure("the switchover target is missing transactions that this member has");
  }
}

/** Disabling semi-sync would return OK for waiting commits, so mysqld is killed if there are any. */
export function disarm({ mysqld, kill }: VerbHost): void {
  if (mysqld.semisync && mysqld.waiting > 0) {
    kill();
    throw new VerbFailure("a commit was waiting for acknowledgement");
  }
  mysqld.disarm();
}

/** Models a leader whose history is purged or too long for an empty member to replay. */
function isLong({ env, instanceOf }: VerbHost, leader: string): boolean {
  const source = env.mysqldOf(instanceOf(leader));
  return source?.up === true && source.volume.binlog.length > LONG_HISTORY;
}
