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
import { simulateClassifyAction, simulateCommitEmptyAction } from "./harmless";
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
  switch (verb.name) {
    case "startMysqld":
      return startMysqld(host);
    case "stopReceiver":
      return stopReceiver(host, term, verb.awaitedGtids);
    case "readReceived":
      return readReceived(host, term);
    case "classify":
      return simulateClassifyAction(host, term, verb.gtids);
    case "commitEmpty":
      return simulateCommitEmptyAction(host, term, verb.gtids);
    case "fence":
      return fence(host, term);
    case "closeAhead":
      return closeAhead(host, term);
    case "drain":
      return drain(host, term);
    case "arm":
      return arm(host, term, verb.requiredAcks);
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
      return setAcks(host, term, verb.requiredAcks);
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
  random.chance(0.5) ? events : events.reverse();

function* startMysqld({ mysqld, random, now, assertData }: SimulatedActionHost): SimulatedActionSteps {
  if (!mysqld.isUp) {
    assertData();
    yield random.between(50, 250);
    mysqld.volume.committedCount = mysqld.volume.binlog.length; // Recovery is done before anyone can connect.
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
  { mysqld, random, bugs, killMysqld, now }: SimulatedActionHost,
  term: RaftTerm,
): SimulatedActionSteps {
  yield random.chance(0.1) ? random.between(1, 40) : random.between(0.2, 1);
  if (bugs.has("skipsFence")) return [{ type: "fenced", term, killed: false }];
  if (!mysqld.isUp) return [{ type: "fenced", term, killed: true }];
  if (bugs.has("terminatesOnFence")) mysqld.terminate();
  const limit = now() + 60;
  yield () => mysqld.stoppedUntil <= now() || now() >= limit;
  if (mysqld.stoppedUntil > now()) killMysqld();
  else {
    mysqld.offline = true;
    mysqld.disconnectClients();
  }
  yield random.between(0.5, 12);
  if (!mysqld.isUp) return [{ type: "fenced", term, killed: true }];
  if (mysqld.waitingCommits > 0) {
    killMysqld(); // super_read_only would queue behind the waiting commits.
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
  const { mysqld, random, bugs, replicationHost } = host;
  yield random.between(0.5, 5);
  mysqld.offline = true;
  mysqld.disconnectClients();
  host.emit({ type: "closedForDrain", term });
  if (mysqld.volume.relayLog.length > 0) disableSemiSyncOrKill(host);
  mysqld.isApplierRunning = true;
  if (bugs.has("drainSkipped")) return [{ type: "drained", term }];
  replicationHost.wakeApplier(mysqld.name);
  yield () => mysqld.hasApplierFailed || (mysqld.volume.relayLog.length === 0 && mysqld.waitingCommits === 0);
  if (mysqld.hasApplierFailed) throw new SimulatedActionError("the applier stopped");
  yield random.between(0.2, 3);
  mysqld.isApplierRunning = false;
  return [{ type: "drained", term }];
}

function* arm(host: SimulatedActionHost, term: RaftTerm, k: number): SimulatedActionSteps {
  const { mysqld, random, bugs, onExcluded } = host;
  yield random.between(0.5, 8);
  for (const instance of mysqld.lockedAccounts) onExcluded(instance, false);
  mysqld.lockedAccounts.clear();
  mysqld.enableSemiSync(bugs.has("armsWithoutSemisync") ? 0 : k);
  yield random.between(0.2, 2);
  if (bugs.has("finiteTimeout") || bugs.has("waitsForNoReplica"))
    scheduleSemiSyncFallback(host, mysqld.volume.committedCount);
  return [{ type: "armed", term }];
}

/** For mutants: disables semi-sync after a timeout, or when no replica is connected (wait_no_replica=OFF). */
function scheduleSemiSyncFallback(
  host: Pick<SimulatedActionHost, "mysqld" | "replicationHost" | "bugs">,
  committed: number,
): void {
  const { mysqld, replicationHost, bugs } = host;
  replicationHost.clock.runAfter(600, () => {
    const { incarnation } = mysqld;
    if (!mysqld.isUp || !mysqld.semisync) return;
    const stuck = mysqld.waitingCommits > 0 && mysqld.volume.committedCount === committed;
    if (bugs.has("finiteTimeout") ? stuck : mysqld.dumpThreads.size === 0) mysqld.disableSemiSync();
    else if (incarnation === mysqld.incarnation) scheduleSemiSyncFallback(host, mysqld.volume.committedCount);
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
  yield () => !mysqld.isDiskFull;
  const tx = createSimulatedTransaction(clusterId, term, "barrier");
  if (bugs.has("skipsBarrier") || mysqld.received.hasGtid(tx.gtid)) return [{ type: "barrierAcked", term }]; // MySQL skips a known GTID and returns OK.
  mysqld.append(tx);
  yield* waitForCommit(mysqld, tx);
  return [{ type: "barrierAcked", term }];
}

function* open({ mysqld, random, onWritable }: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  yield random.between(0.2, 4);
  mysqld.readOnly = false;
  yield random.between(0.2, 4);
  onWritable(term);
  mysqld.offline = false;
  return [{ type: "opened", term }];
}

function* quiesce({ mysqld, random }: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  yield random.between(0.2, 4);
  mysqld.offline = true;
  mysqld.disconnectClients();
  yield () => mysqld.waitingCommits === 0;
  mysqld.superReadOnly = mysqld.readOnly = true;
  return [{ type: "quiesced", term, executed: mysqld.received.text() }];
}

/** Waits for the engine's commit: AFTER_SYNC, in order. */
function* waitForCommit(
  mysqld: SimulatedMysqld,
  tx: SimulatedTransaction,
): Generator<DelayOrCondition, void, void> {
  yield () => mysqld.received.hasTransaction(tx);
}

function* rewind(
  { mysqld, random, bugs, assertData }: SimulatedActionHost,
  term: RaftTerm,
  electedSet: string,
): SimulatedActionSteps {
  yield random.between(5, 30);
  assertData();
  const elected = parseGtidSet(electedSet);
  const isErrant = ({ sourceUuid, sequenceNumber }: SimulatedTransaction): boolean =>
    elected.get(sourceUuid)?.some(([first, last]) => first <= sequenceNumber && sequenceNumber <= last) !==
    true;
  const { volume } = mysqld;
  if (volume.hasUnfinishedClone || volume.relayLog.some(isErrant))
    return [{ type: "rewound", term, result: "impossible", errant: "" }];
  const first = volume.binlog.findIndex(isErrant);
  const cut = first < 0 || bugs.has("cutsNothing") ? [] : volume.binlog.slice(first);
  const inEngine = first < 0 ? [] : volume.binlog.slice(first, volume.committedCount).filter(isErrant);
  if (inEngine.length > 0) {
    yield random.between(100, 600);
    mysqld.boot(); // gtid_executed reveals that the engine had committed them.
    return [
      buildReadyEvent(mysqld),
      { type: "rewound", term, result: "committed", errant: formatGtids(inEngine) },
    ];
  }
  volume.binlog.splice(volume.binlog.length - cut.length);
  volume.committedCount = Math.min(volume.committedCount, volume.binlog.length);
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
  verb: Extract<MysqldAction, { name: "clone" }>,
): SimulatedActionSteps {
  const { mysqld, random, replicationHost, killMysqld, getInstanceName, bugs } = host;
  yield random.between(20, 300);
  const donor = selectDonor(host, verb);
  if (donor === undefined) return yield* abortClone(host, term);
  const { binlog, relayLog } = mysqld.volume; // Crash recovery commits all of this before the clone checks it.
  const gtids = findErrantGtids(formatGtids([...binlog, ...relayLog]), { ...verb, term });
  const discardEvents: MysqldActionEvent[] =
    gtids === "" ? [] : [{ type: "discarded", term, gtids, savedCopyMessage: "" }];
  const source = replicationHost.findMysqld(getInstanceName(donor));
  const { network } = replicationHost;
  const reachable = (): boolean =>
    network.canReach(mysqld.name, getInstanceName(donor)) &&
    network.canReach(getInstanceName(donor), mysqld.name);
  if (source === undefined || !source.isUp || source === mysqld || !reachable())
    return yield* abortClone(host, term);
  // The donor's volume may have been emptied since the leader chose it.
  const isIntact = !mysqld.volume.hasUnfinishedClone;
  const common = isIntact ? subtractGtidText(formatGtids([...binlog, ...relayLog]), gtids) : "";
  const donorGtids = formatGtids(source.volume.binlog.slice(0, source.volume.committedCount));
  if (findLastBarrierTerm(donorGtids, verb.clusterId) < findLastBarrierTerm(common, verb.clusterId))
    return yield* abortClone(host, term);
  killMysqld(); // The recipient drops its data, and restarts at the end.
  mysqld.volume.hasUnfinishedClone = true;
  const { incarnation } = source;
  const limit = replicationHost.clock.now + 3_000;
  const until = replicationHost.clock.now + random.between(100, 800);
  yield () =>
    !source.isUp ||
    replicationHost.clock.now > limit ||
    (replicationHost.clock.now >= until && source.waitingCommits === 0 && reachable()); // A waiting commit blocks it (H).
  if (!source.isUp || source.incarnation !== incarnation || replicationHost.clock.now > limit)
    throw new SimulatedActionError("the clone was interrupted");
  mysqld.cloneFrom(source, bugs.has("keepsServerUuid") ? mysqld.volume.uuid : random.uuid());
  yield random.between(50, 300);
  mysqld.boot();
  const hasAllReceived = isIntact && containsGtidText(formatGtids(mysqld.volume.binlog), common);
  return [
    ...discardEvents,
    ...inAnyOrder(random, [buildReadyEvent(mysqld), { type: "cloned", term, hasAllReceived }]),
  ];
}

/** A replica that is closed to clients may be running on data that has not been verified since a power loss. */
function selectDonor(
  { replicationHost, getInstanceName, bugs }: SimulatedActionHost,
  { donor, leader, avoidsLeader }: Extract<MysqldAction, { name: "clone" }>,
): string | undefined {
  const source = replicationHost.findMysqld(getInstanceName(donor));
  const chosen =
    source?.isUp === true && source.offline && !bugs.has("clonesUnverifiedDonor") ? leader : donor;
  return chosen === leader && avoidsLeader === true ? undefined : chosen;
}

/** Without a donor, starts mysqld on the existing data. */
function* abortClone(host: SimulatedActionHost, term: RaftTerm): SimulatedActionSteps {
  const { mysqld, random } = host;
  if (mysqld.volume.hasUnfinishedClone) throw new SimulatedActionError("no donor");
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
  { forMember, marker }: Extract<MysqldAction, { name: "mark" }>,
): SimulatedActionSteps {
  yield random.between(0.3, 3);
  yield () => !mysqld.isDiskFull;
  const hasBarrier = (): boolean =>
    mysqld.volume.binlog.some(({ kind, sequenceNumber }) => kind === "barrier" && sequenceNumber === term);
  if (mysqld.superReadOnly && hasBarrier()) throw new SimulatedActionError("the primary is fenced");
  const [source = "", n] = marker.split(":");
  const tx = createSimulatedTransaction(source, Number(n), "marker");
  mysqld.append(tx);
  yield* waitForCommit(mysqld, tx);
  return [{ type: "marked", term, marker, to: forMember }];
}

function* setAcks(
  { mysqld, random, bugs }: SimulatedActionHost,
  term: RaftTerm,
  requiredAcks: number,
): SimulatedActionSteps {
  yield random.between(0.3, 5);
  if (!bugs.has("setAcksIgnored")) mysqld.setRequiredAcks(requiredAcks);
  yield random.between(0.2, 2);
  return [{ type: "acksSet", term, requiredAcks }];
}

function* exclude(host: SimulatedActionHost, term: RaftTerm, member: string): SimulatedActionSteps {
  const { mysqld, random, getInstanceName, bugs } = host;
  yield random.between(0.5, 10);
  if (!bugs.has("excludesNobody")) mysqld.excludeReplica(getInstanceName(member));
  yield random.between(0.2, 5);
  host.onExcluded(member, true);
  return [{ type: "excluded", term, member }];
}

function* admit(
  { mysqld, random, getInstanceName, onExcluded }: SimulatedActionHost,
  term: RaftTerm,
  member: string,
): SimulatedActionSteps {
  yield random.between(0.5, 5);
  onExcluded(member, false);
  mysqld.lockedAccounts.delete(getInstanceName(member));
  return [{ type: "admitted", term, member }];
}
