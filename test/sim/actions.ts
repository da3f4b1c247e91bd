/**
 * Implements the mysqld actions on the model. Each is a generator that yields a delay in milliseconds or a
 * condition. Between two statements, the agent may stall or die, mysqld may die, or the term may change.
 */
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import { findErrantGtids } from "../../agent/raft/mysqld/gtidSets";
import type { RaftTerm, MysqldAction, MysqldActionEvent, MysqldActionName } from "../../agent/raft/core";
import { containsGtidText, findLastBarrierTerm, subtractGtidText } from "../../agent/raft/core/logComparison";
import { createSimulatedTransaction, type SimulatedTransaction } from "./gtids";
import type { SimulatedMysqld } from "./mysqld";
import { simulateRecoverDataAction } from "./powerLoss";
import type { SeededRandom } from "./random";
import { disableSemiSyncOrKill, simulateFollowAction } from "./follow";
import {
  SimulatedActionError,
  type ActionResultEvent,
  type SimulatedActionSteps,
  type SimulatedActionHost,
  type DelayOrCondition,
} from "./actionHost";

/** These actions survive a change of term and can run without mysqld. */
export const TERM_INDEPENDENT_ACTIONS: ReadonlySet<MysqldActionName> = new Set([
  "startMysqld",
  "rewind",
  "recoverData",
  "clone",
  "fence",
]);

// oxlint-disable-next-line complexity -- one line for each verb
export function simulateMysqldAction(
  host: SimulatedActionHost,
  term: RaftTerm,
  verb: MysqldAction,
): SimulatedActionSteps {
  switch (verb.verb) {
    case "startMysqld":
      return startMysqld(host);
    case "stopReceiver":
      return stopReceiver(host, term, verb.awaits);
    case "readReceived":
      return readReceived(host, term);
    case "fence":
      return fence(host, term);
    case "closeAhead":
      return closeAhead(host, term);
    case "drain":
      return drain(host, term);
    case "arm":
      return arm(host, term, verb.k);
    case "barrier":
      return barrier(host, term, verb.clusterId);
    case "open":
      return open(host, term);
    case "quiesce":
      return quiesce(host, term);
    case "follow":
      return simulateFollowAction(host, term, verb);
    case "rewind":
      return rewind(host, term, verb.electedSet);
    case "recoverData":
      return simulateRecoverDataAction(host, term, verb);
    case "clone":
      return clone(host, term, verb);
    case "mark":
      return mark(host, term, verb);
    case "setAcks":
      return setAcks(host, term, verb.k);
    case "exclude":
      return exclude(host, term, verb.member);
    case "admit":
      return admit(host, term, verb.member);
  }
}

const buildReadyEvent = (mysqld: SimulatedMysqld): MysqldActionEvent => ({
  type: "mysqldReady",
  received: mysqld.received.text(),
  executed: mysqld.executedText,
  serverUuid: mysqld.volume.uuid,
});

const inAnyOrder = (random: SeededRandom, events: ActionResultEvent[]): ActionResultEvent[] =>
  random.odds(0.5) ? events : events.reverse();

function* startMysqld({ mysqld, random, now, assertData }: SimulatedActionHost): SimulatedActionSteps {
  if (!mysqld.up) {
    assertData();
    yield random.between(50, 250);
    mysqld.volume.committed = mysqld.volume.binlog.length; // Recovery is done before anyone can connect.
    yield random.between(50, 400);
    mysqld.boot();
  }
  yield random.between(1, 5);
  yield () => mysqld.stoppedUntil <= now(); // An already running mysqld may be suspended.
  return [buildReadyEvent(mysqld)];
}

function* stopReceiver(
  { mysqld, random, bugs, now }: SimulatedActionHost,
  term: RaftTerm,
  awaits = "",
): SimulatedActionSteps {
  const limit = now() + 100;
  while (!containsGtidText(mysqld.received.text(), awaits) && now() < limit) yield 5;
  const early = mysqld.received.text();
  yield random.between(0.5, 12);
  mysqld.receiver?.stop();
  mysqld.receiver = undefined;
  yield random.between(0.2, 2);
  const received = bugs.has("readsBeforeStop") ? early : mysqld.received.text();
  return [{ type: "receiverStopped", term, received, executed: mysqld.executedText }];
}

function* readReceived({ mysqld, random }: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  yield random.between(0.3, 4);
  return [{ type: "receivedRead", term, received: mysqld.received.text() }];
}

function* fence(
  { mysqld, random, bugs, kill, now }: SimulatedActionHost,
  term: RaftTerm,
): SimulatedActionSteps {
  yield random.odds(0.1) ? random.between(1, 40) : random.between(0.2, 1);
  if (bugs.has("skipsFence")) return [{ type: "fenced", term, killed: false }];
  if (!mysqld.up) return [{ type: "fenced", term, killed: true }];
  if (bugs.has("terminatesOnFence")) mysqld.terminate();
  const limit = now() + 60;
  yield () => mysqld.stoppedUntil <= now() || now() >= limit;
  if (mysqld.stoppedUntil > now()) kill();
  else {
    mysqld.offline = true;
    mysqld.disconnectClients();
  }
  yield random.between(0.5, 12);
  if (!mysqld.up) return [{ type: "fenced", term, killed: true }];
  if (mysqld.waiting > 0) {
    kill(); // super_read_only would queue behind the waiting commits.
    return [{ type: "fenced", term, killed: true }];
  }
  mysqld.superReadOnly = mysqld.readOnly = true;
  return [{ type: "fenced", term, killed: false }];
}

function* closeAhead({ mysqld, random }: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  yield random.between(0.5, 8);
  mysqld.offline = true;
  mysqld.disconnectClients();
  return [{ type: "closedAhead", term }];
}

function* drain(host: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  const { mysqld, random, bugs, env } = host;
  yield random.between(0.5, 5);
  mysqld.offline = true;
  mysqld.disconnectClients();
  if (mysqld.volume.relay.length > 0) disableSemiSyncOrKill(host);
  mysqld.applier = true;
  if (bugs.has("drainSkipped")) return [{ type: "drained", term }];
  env.wakeApplier(mysqld.name);
  yield () => mysqld.volume.relay.length === 0 && mysqld.waiting === 0;
  yield random.between(0.2, 3);
  mysqld.applier = false;
  return [{ type: "drained", term }];
}

function* arm(host: SimulatedActionHost, term: RaftTerm, k: number): SimulatedActionSteps {
  const { mysqld, random, bugs, onExcluded } = host;
  yield random.between(0.5, 8);
  for (const instance of mysqld.locked) onExcluded(instance, false);
  mysqld.locked.clear();
  mysqld.arm(bugs.has("armsWithoutSemisync") ? 0 : k);
  yield random.between(0.2, 2);
  if (bugs.has("finiteTimeout") || bugs.has("waitsForNoReplica"))
    scheduleSemiSyncFallback(host, mysqld.volume.committed);
  return [{ type: "armed", term }];
}

/** For mutants: disables semi-sync after a timeout, or when no replica is connected (wait_no_replica=OFF). */
function scheduleSemiSyncFallback(
  host: Pick<SimulatedActionHost, "mysqld" | "env" | "bugs">,
  committed: number,
): void {
  const { mysqld, env, bugs } = host;
  env.clock.after(600, () => {
    const { incarnation } = mysqld;
    if (!mysqld.up || !mysqld.semisync) return;
    const stuck = mysqld.waiting > 0 && mysqld.volume.committed === committed;
    if (bugs.has("finiteTimeout") ? stuck : mysqld.wires.size === 0) mysqld.disarm();
    else if (incarnation === mysqld.incarnation) scheduleSemiSyncFallback(host, mysqld.volume.committed);
  });
}

function* barrier(
  { mysqld, random, bugs }: SimulatedActionHost,
  term: RaftTerm,
  clusterId: string,
): SimulatedActionSteps {
  yield random.between(0.5, 5);
  mysqld.superReadOnly = false;
  yield random.between(0.2, 2);
  yield () => !mysqld.full;
  const tx = createSimulatedTransaction(clusterId, term, "barrier");
  if (bugs.has("skipsBarrier") || mysqld.received.has(tx.gtid)) return [{ type: "barrierAcked", term }]; // MySQL skips a known GTID and returns OK.
  mysqld.append(tx);
  yield* waitForCommit(mysqld, tx);
  return [{ type: "barrierAcked", term }];
}

function* open({ mysqld, random, onOpened }: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  yield random.between(0.2, 4);
  mysqld.readOnly = false;
  yield random.between(0.2, 4);
  onOpened(term);
  mysqld.offline = false;
  return [{ type: "opened", term }];
}

function* quiesce({ mysqld, random }: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  yield random.between(0.2, 4);
  mysqld.offline = true;
  mysqld.disconnectClients();
  yield () => mysqld.waiting === 0;
  mysqld.superReadOnly = mysqld.readOnly = true;
  return [{ type: "quiesced", term, executed: mysqld.received.text() }];
}

/** Waits for the engine's commit: AFTER_SYNC, in order. */
function* waitForCommit(
  mysqld: SimulatedMysqld,
  tx: SimulatedTransaction,
): Generator<DelayOrCondition, void, void> {
  yield () => mysqld.received.holds(tx);
}

function* rewind(
  { mysqld, random, bugs, assertData }: SimulatedActionHost,
  term: RaftTerm,
  electedSet: string,
): SimulatedActionSteps {
  yield random.between(5, 30);
  assertData();
  const elected = parseGtidSet(electedSet);
  const isErrant = ({ source, n }: SimulatedTransaction): boolean =>
    elected.get(source)?.some(([first, last]) => first <= n && n <= last) !== true;
  const { volume } = mysqld;
  if (volume.broken || volume.relay.some(isErrant))
    return [{ type: "rewound", term, result: "impossible", errant: "" }];
  const first = volume.binlog.findIndex(isErrant);
  const cut = first < 0 || bugs.has("cutsNothing") ? [] : volume.binlog.slice(first);
  const inEngine = first < 0 ? [] : volume.binlog.slice(first, volume.committed).filter(isErrant);
  if (inEngine.length > 0) {
    yield random.between(100, 600);
    mysqld.boot(); // gtid_executed reveals that the engine had committed them.
    return [
      buildReadyEvent(mysqld),
      { type: "rewound", term, result: "committed", errant: formatGtids(inEngine) },
    ];
  }
  volume.binlog.splice(volume.binlog.length - cut.length);
  volume.committed = Math.min(volume.committed, volume.binlog.length);
  if (cut.length > 0 && !bugs.has("keepsServerUuid")) volume.uuid = random.uuid();
  yield random.between(100, 600);
  mysqld.boot();
  return inAnyOrder(random, [
    buildReadyEvent(mysqld),
    { type: "rewound", term, result: "ok", errant: formatGtids(cut) },
  ]);
}

const formatGtids = (list: readonly SimulatedTransaction[]): string =>
  formatGtidSet(parseGtidSet(list.map(({ gtid }) => gtid).join(",")));

function* clone(
  host: SimulatedActionHost,
  term: RaftTerm,
  verb: Extract<MysqldAction, { verb: "clone" }>,
): SimulatedActionSteps {
  const { mysqld, random, env, kill, getInstanceName: instanceOf, bugs } = host;
  yield random.between(20, 300);
  const donor = selectDonor(host, verb);
  if (donor === undefined) return yield* abortClone(host, term);
  const { binlog, relay } = mysqld.volume; // Crash recovery commits all of this before the clone checks it.
  const gtids = findErrantGtids(formatGtids([...binlog, ...relay]), { ...verb, term });
  const discardEvents: MysqldActionEvent[] =
    gtids === "" ? [] : [{ type: "discarded", term, gtids, kept: "" }];
  const source = env.findMysqld(instanceOf(donor));
  const { network } = env;
  const reachable = (): boolean =>
    network.canReach(mysqld.name, instanceOf(donor)) && network.canReach(instanceOf(donor), mysqld.name);
  if (source === undefined || !source.up || source === mysqld || !reachable())
    return yield* abortClone(host, term);
  // The donor's volume may have been emptied since the leader chose it.
  const isIntact = !mysqld.volume.broken;
  const common = isIntact ? subtractGtidText(formatGtids([...binlog, ...relay]), gtids) : "";
  const donorGtids = formatGtids(source.volume.binlog.slice(0, source.volume.committed));
  if (findLastBarrierTerm(donorGtids, verb.clusterId) < findLastBarrierTerm(common, verb.clusterId))
    return yield* abortClone(host, term);
  kill(); // The recipient drops its data, and restarts at the end.
  mysqld.volume.broken = true;
  const { incarnation } = source;
  const limit = env.clock.now + 3_000;
  const until = env.clock.now + random.between(100, 800);
  yield () =>
    !source.up || env.clock.now > limit || (env.clock.now >= until && source.waiting === 0 && reachable()); // A waiting commit blocks it (H).
  if (!source.up || source.incarnation !== incarnation || env.clock.now > limit)
    throw new SimulatedActionError("the clone was interrupted");
  mysqld.cloneFrom(source, bugs.has("keepsServerUuid") ? mysqld.volume.uuid : random.uuid());
  yield random.between(50, 300);
  mysqld.boot();
  const complete = isIntact && containsGtidText(formatGtids(mysqld.volume.binlog), common);
  return [
    ...discardEvents,
    ...inAnyOrder(random, [buildReadyEvent(mysqld), { type: "cloned", term, complete }]),
  ];
}

/** A replica that is closed to clients may be running on data that has not been verified since a power loss. */
function selectDonor(
  { env, getInstanceName, bugs }: SimulatedActionHost,
  { donor, leader, avoidsLeader }: Extract<MysqldAction, { verb: "clone" }>,
): string | undefined {
  const source = env.findMysqld(getInstanceName(donor));
  const chosen = source?.up === true && source.offline && !bugs.has("clonesUnverifiedDonor") ? leader : donor;
  return chosen === leader && avoidsLeader === true ? undefined : chosen;
}

/** Without a donor, starts mysqld on the existing data. */
function* abortClone(host: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  const { mysqld, random } = host;
  if (mysqld.volume.broken) throw new SimulatedActionError("no donor");
  const [event] = yield* startMysqld(host);
  mysqld.receiver?.stop();
  mysqld.receiver = undefined;
  mysqld.offline = true;
  mysqld.disconnectClients();
  const aborted: MysqldActionEvent = { type: "cloneAborted", term, reason: "no donor" };
  return event === undefined ? [aborted] : inAnyOrder(random, [event, aborted]);
}

function* mark(
  { mysqld, random }: SimulatedActionHost,
  term: RaftTerm,
  { to, marker }: Extract<MysqldAction, { verb: "mark" }>,
): SimulatedActionSteps {
  yield random.between(0.3, 3);
  yield () => !mysqld.full;
  const hasBarrier = (): boolean =>
    mysqld.volume.binlog.some(({ kind, n }) => kind === "barrier" && n === term);
  if (mysqld.superReadOnly && hasBarrier()) throw new SimulatedActionError("the primary is fenced");
  const [source = "", n] = marker.split(":");
  const tx = createSimulatedTransaction(source, Number(n), "marker");
  mysqld.append(tx);
  yield* waitForCommit(mysqld, tx);
  return [{ type: "marked", term, marker, to }];
}

function* setAcks(
  { mysqld, random, bugs }: SimulatedActionHost,
  term: RaftTerm,
  k: number,
): SimulatedActionSteps {
  yield random.between(0.3, 5);
  if (!bugs.has("setAcksIgnored")) mysqld.setAcks(k);
  yield random.between(0.2, 2);
  return [{ type: "acksSet", term, k }];
}

function* exclude(host: SimulatedActionHost, term: RaftTerm, member: string): SimulatedActionSteps {
  const { mysqld, random, getInstanceName: instanceOf, bugs } = host;
  yield random.between(0.5, 10);
  if (!bugs.has("excludesNobody")) mysqld.exclude(instanceOf(member));
  yield random.between(0.2, 5);
  host.onExcluded(member, true);
  return [{ type: "excluded", term, member }];
}

function* admit(
  { mysqld, random, getInstanceName: instanceOf, onExcluded }: SimulatedActionHost,
  term: RaftTerm,
  member: string,
): SimulatedActionSteps {
  yield random.between(0.5, 5);
  onExcluded(member, false);
  mysqld.locked.delete(instanceOf(member));
  return [{ type: "admitted", term, member }];
}
