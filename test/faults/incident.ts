/**
 * Runs one incident: injects one or two faults while clients write, waits for recovery and verifies the data.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { random as seeded } from "../../testkit/random";
import { sleep } from "../../testkit/waits";
import { IncidentClients, lastReads } from "./clients";
import type { Cluster } from "./cluster";
import { waitUntil } from "./command";
import { FAULTS, nothing, SPARE_THE_LEADER, type Undo } from "./faults";
import { checkHistory, type Judgement } from "./history";
import { GONE, LOADS, type Load } from "./loads";
import type { Member } from "./member";
import { named, withoutLost } from "./lost";
import { fits, pick, type IncidentPlan, type Moment, type PlannedFault } from "./plan";
import { copiesOf, judge, type Acknowledged } from "./verdict";
import { Watch } from "./watch";
import { errorText } from "../../testkit/errors";

export interface IncidentOptions {
  readonly checker: string;
  readonly largeMegabytes: number;
  readonly idleConnections: number;
  /** How long to wait for the cluster to become healthy. */
  readonly wholeMs: number;
  /** The directory for the checker's visualisations of non-linearizable histories. */
  readonly pictures: string;
  /** IDs acknowledged in earlier incidents, which must still be present. */
  readonly earlier: readonly Acknowledged[];
}

export interface Incident {
  readonly plan: IncidentPlan;
  /** The members into which faults were injected. */
  readonly victims: readonly string[];
  /** False if the second fault's trigger did not occur in time. */
  readonly met: boolean;
  /**
   * The longest gap between acknowledged writes after the first fault, or undefined if there were no writes.
   */
  readonly outageMs: number | undefined;
  readonly term: number;
  /** The leader changed although no fault was injected into it. */
  readonly falseFailover: boolean;
  /** The time from the first fault until the cluster was healthy. */
  readonly backMs: number;
  readonly acknowledged: readonly Acknowledged[];
  /** The number of acknowledged rows lost in a topology that permits data loss. */
  readonly lost: number;
  readonly history: Judgement;
  /** The failed checks. Empty if the incident passed. */
  readonly wrong: readonly string[];
}

/** An incident failed before its data could be verified. */
export class Unfinished extends Error {}

/**
 * How long clients keep writing at full rate after the faults. A Group Replication member rejoins only when
 * it has caught up completely.
 */
const FULL_PACE_MS = { raft: 20_000, group: 2_000 };

/** Group Replication keeps a primary whose disk is full, and mysqld checks for free space once a minute. */
const writesOnLimit = ({ first, second }: IncidentPlan, { isGroup }: Cluster): { limitMs?: number } =>
  isGroup && [first.fault, second?.fault].includes("disk-full") ? { limitMs: 120_000 } : {};

/** A clone starts only after the member has come back. Group Replication detects failures slowly. */
const momentMs = (moment: Moment, { isGroup }: Cluster): number =>
  (moment === "clone" ? 15_000 : 3_000) + (isGroup ? 9_000 : 0);

/** Runs a stage of an incident; an error names the stage. */
async function stage<T>(name: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (cause) {
    throw new Unfinished(`${name}: ${errorText(cause)}`, { cause });
  }
}

/** Runs the plan on a healthy cluster. Throws UnfinishedIncidentError if a stage fails. */
export async function runIncident(
  cluster: Cluster,
  plan: IncidentPlan,
  options: IncidentOptions,
): Promise<Incident> {
  const { primary: leader, term: termBefore } = await stage(
    "before the fault",
    cluster.whole(options.wholeMs),
  );
  const namedBefore = named(cluster);
  const watch = new Watch(cluster);
  const clients = new IncidentClients(cluster, plan.number, seeded(plan.seed));
  let load: Load | undefined;
  try {
    const wrote = (): boolean => clients.writers.every(({ acknowledged }) => acknowledged.length > 2);
    const errors = (): string => `the writers to commit; client errors: ${JSON.stringify(clients.errors())}`;
    await stage("before the fault", waitUntil(errors, wrote));
    const { largeMegabytes, idleConnections } = options;
    const replicas = cluster.data.filter((member) => member !== leader);
    const servers = { leader, replicas, table: "app.ids" };
    const setting = { ...servers, incident: plan.number, largeMegabytes, idleConnections };
    load = await stage(`the load ${plan.load}`, LOADS[plan.load](setting));
    const before = { leader, term: termBefore };
    const injected = await stage("injecting the faults", injectAll(cluster, plan, before, load.spread));
    await stage("releasing the load", load.release());
    const { term } = await stage("after the faults", awaitWhole(clients, cluster, options.wholeMs));
    const backMs = Math.round(performance.now() - injected.at);
    const written = clients.acknowledged;
    const writesOn = (): boolean => clients.acknowledged > written + 4;
    await stage("after the faults", waitUntil(errors, writesOn, writesOnLimit(plan, cluster)));
    await clients.stop();
    await watch.stop();
    const wrong = [...watch.wrong, ...cluster.unexpectedEnds.splice(0)];
    const judged = await stage(
      "verifying the data",
      examine({ cluster, plan, options, clients, load, namedBefore }),
    );
    wrong.push(...judged.wrong);
    return {
      plan,
      victims: injected.victims,
      met: injected.met,
      outageMs: longestSilence(clients.times(), injected.at),
      term,
      falseFailover: term !== termBefore && sparesTheLeader(plan) && !injected.victims.includes(leader.name),
      backMs,
      acknowledged: judged.acknowledged,
      lost: judged.lost,
      history: judged.history,
      wrong,
    };
  } finally {
    await clients.stop();
    await watch.stop();
  }
}

/**
 * A replica is ready once it has caught up. With five mysqlds and all clients on two cores, it may apply no
 * faster than the clients write, so the clients slow down after a while.
 */
async function awaitWhole(
  clients: IncidentClients,
  cluster: Cluster,
  limitMs: number,
): Promise<{ term: number }> {
  const timer = setTimeout(() => clients.easeOff(), FULL_PACE_MS[cluster.isGroup ? "group" : "raft"]);
  try {
    return await cluster.whole(limitMs);
  } finally {
    clearTimeout(timer);
  }
}

const sparesTheLeader = ({ first, second }: IncidentPlan): boolean =>
  second === undefined && first.on === "follower" && SPARE_THE_LEADER.has(first.fault);

interface InjectedFaults {
  /** The monotonic time of the first fault, in milliseconds. */
  readonly at: number;
  readonly victims: readonly string[];
  readonly met: boolean;
}

/** The leader when the faults begin. */
interface Leadership {
  readonly leader: Member;
  readonly term: number;
}

/** `spread` multiplies the first fault's delay, for loads that take long. */
async function injectAll(
  cluster: Cluster,
  { first, second }: IncidentPlan,
  { leader, term }: Leadership,
  spread = 1,
): Promise<InjectedFaults> {
  await sleep(first.delayMs * spread);
  const at = performance.now();
  const victims: string[] = [];
  let met = true;
  const one = inject(cluster, first, { leader, term });
  victims.push(one.victim.name);
  const other = async (): Promise<void> => {
    if (!second) return;
    met = await awaitMoment(cluster, second.moment, leader);
    await sleep(second.delayMs);
    const leads = (await cluster.primary()) ?? (await candidate(cluster)) ?? leader;
    const two = inject(cluster, second, { leader: leads, term });
    victims.push(two.victim.name);
    await two.undone;
  };
  // Always wait for both, because a fault left in effect would affect later incidents.
  const results = await Promise.allSettled([one.undone, other()]);
  const failed = results.find((result) => result.status === "rejected");
  if (failed) throw failed.reason;
  return { at, victims, met };
}

function inject(
  cluster: Cluster,
  planned: PlannedFault,
  { leader, term }: Leadership,
): { victim: Member; undone: Promise<void> } {
  const random = seeded(planned.seed);
  const able = cluster.members.filter((member) => fits(planned.fault, member));
  const followers = able.filter((member) => member !== leader);
  const victim = planned.on === "leader" || followers.length === 0 ? leader : pick(followers, random);
  const others = cluster.members.filter((member) => member !== victim);
  const { lastsMs, deposes = false } = planned;
  const undone = (async () => {
    const undo: Undo = await FAULTS[planned.fault]({ cluster, victim, others, lastsMs, random });
    const over: Promise<void>[] = [];
    if (undo !== nothing) over.push(sleep(lastsMs));
    if (deposes) over.push(newerPrimary(cluster, term));
    // Always undo the fault, so that the members can respond even if no failover happened.
    await Promise.all(over).finally(undo);
  })();
  return { victim, undone };
}

/** Resolves when a primary of a newer term serves. */
async function newerPrimary(cluster: Cluster, than: number): Promise<void> {
  const serves = (status: MemberStatus | undefined): boolean =>
    status?.role === "primary" && status.ready && status.term > than;
  await waitUntil(`a primary of a term after ${than}`, async () => (await cluster.statuses()).some(serves));
}

/** Returns false if the trigger does not occur in time. */
async function awaitMoment(cluster: Cluster, moment: Moment, leader: Member): Promise<boolean> {
  if (moment === "at once") return true;
  const term = await cluster.highestTerm();
  const is = (status: MemberStatus | undefined): boolean =>
    status !== undefined && isMoment(status, moment, term);
  const look = async (): Promise<boolean> => (await cluster.statuses()).some(is);
  return waitUntil(`${moment} after ${leader.name}`, look, {
    limitMs: momentMs(moment, cluster),
    everyMs: cluster.isGroup ? 50 : 5,
  }).then(
    () => true,
    () => false,
  );
}

/** The patterns include the wording of releases up to 0.3.0, whose agents SOURCE= can select. */
const PHASES = {
  election:
    /requesting votes to become primary|checking whether it could be elected|group without a primary|stands for election|hears no leader; asks/,
  drain:
    /; applying its relay log|elected by the group|switching over to another member|applies what it had received|hands over to another member/,
  joining: /^(joining|joins) the group/,
  candidate: /^elected in term|requesting votes to become primary|stands for election/,
};

function isMoment(status: MemberStatus, moment: Moment, term: number): boolean {
  switch (moment) {
    case "at once":
      return true;
    case "election":
      return status.term > term || PHASES.election.test(status.phase);
    case "drain":
      return PHASES.drain.test(status.phase);
    case "rewind":
      return status.mysqld === "rewinding" || PHASES.joining.test(status.phase);
    case "clone":
      return status.mysqld === "cloning";
  }
}

/** Returns the member that is a candidate or has just won an election. */
async function candidate(cluster: Cluster): Promise<Member | undefined> {
  const found = (await cluster.statuses()).find(
    (status) => status !== undefined && PHASES.candidate.test(status.phase),
  );
  return found && cluster.member(found.name);
}

/** Measures from the last acknowledged write before `since`. */
export function longestSilence(times: readonly number[], since: number): number | undefined {
  const from = Math.max(0, times.filter((at) => at <= since).length - 1);
  const gaps = times.slice(from + 1).map((at, index) => at - (times[from + index] ?? at));
  return gaps.length === 0 ? undefined : Math.round(Math.max(...gaps));
}

interface Examined {
  readonly cluster: Cluster;
  readonly plan: IncidentPlan;
  readonly options: IncidentOptions;
  readonly clients: IncidentClients;
  readonly load: Load;
  /** The number of transactions that events had reported as discarded before the incident. */
  readonly namedBefore: number;
}

/** Performs the final reads, then checks the data and the history. */
async function examine({ cluster, plan, options, clients, load, namedBefore }: Examined): Promise<{
  wrong: string[];
  lost: number;
  acknowledged: readonly Acknowledged[];
  history: Judgement;
}> {
  const found = await cluster.onPrimary((primary) => load.inspect(primary), options.wholeMs);
  const wrong = found.filter((one) => !(cluster.intent.lossy && one.endsWith(GONE)));
  await cluster.onPrimary((primary) => lastReads(clients.history, plan.number, primary), options.wholeMs);
  const acknowledged = clients.writers.map(({ acknowledged: seqs }, writer) => ({
    incident: plan.number,
    writer,
    seqs,
  }));
  const all = [...options.earlier, ...acknowledged];
  const since = Math.min(...all.map(({ incident }) => incident));
  const [copies, history] = await Promise.all([
    cluster.onPrimary((primary) => copiesOf(cluster, primary, since), options.wholeMs),
    checkHistory(options.checker, clients.history, options.pictures),
  ]);
  const { rest, lost: ids } = cluster.intent.lossy ? withoutLost(copies, all) : { rest: all, lost: 0 };
  const lost = ids + found.length - wrong.length;
  const told = cluster.intent.lossy ? named(cluster) - namedBefore : 0;
  if (lost > told) wrong.push(`more acknowledged commits were lost (${lost}) than events reported (${told})`);
  wrong.push(...judge(copies, rest));
  // After reported data loss the history cannot be linearizable, because clients had seen the lost commits.
  if (history.result !== "ok" && told === 0) {
    const lines = clients.history.map((operation) => `${JSON.stringify(operation)}\n`);
    writeFileSync(join(options.pictures, "history.jsonl"), lines.join(""));
    wrong.push(
      `history ${history.result}: ${[...(history.illegal ?? []), ...(history.undecided ?? [])].join(", ")}`,
    );
  }
  return { wrong, lost, acknowledged: rest.filter(({ incident }) => incident === plan.number), history };
}
