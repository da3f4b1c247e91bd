/**
 * Generates a schedule's faults from its seed. They form a list, so that a failing schedule can be shrunk by
 * omitting faults.
 */
import { cutPowerEverywhere, reserveMinorityOfVolumes, tryReserveDataLoss } from "./dataLoss";
import { injectMembershipFault, type MembershipFault } from "./membershipFaults";
import type { SimulatedMember } from "./member";
import { SeededRandom } from "./random";
import type { ClusterSimulation } from "./simulation";

export type SimulatedFaultKind =
  | "killMysqld"
  | "killLeaderMysqld"
  | "killAgent"
  | "killPod"
  | "killAll"
  | "killMajority"
  | "isolate"
  | "isolateLeader"
  | "cutPair"
  | "muteOneWay"
  | "deafenOneWay"
  | "heal"
  | "stallAgent"
  | "stopMysqld"
  | "slowDisk"
  | "transfer"
  | "shutdown"
  | "wipe"
  | "verbsFail"
  | "verbsHang"
  | "losePower"
  | "losePowerEverywhere"
  | "losePowerAndVolumes"
  | "apiDown"
  | "badNetwork"
  | "lateNetwork"
  | "rebuild"
  | "suspend"
  | "clockJump"
  | "fullDisk"
  | "newTiming"
  | "foreignWrite"
  | "emptyData"
  | "loseSemiSync"
  | "clockStandsStill"
  | "backlog"
  | "backlogAndCrash"
  | "freezeLeader"
  | "cutAll"
  | "corruptPage"
  | "flush"
  | "flushAllAndCrash"
  | "stopApplier"
  | MembershipFault;

export interface SimulatedFault {
  /** Milliseconds of true time after the start of the round, when the cluster is writable. */
  readonly startMs: number;
  /** Rounds are numbered from 0. The next round starts when the cluster has settled. */
  readonly round?: number;
  readonly kind: SimulatedFaultKind;
  /** The index of the target member. Kinds that target the leader use it only if there is no leader. */
  readonly memberIndex: number;
  /** The duration of the fault, or the time until the restart. */
  readonly durationMs: number;
}

const WEIGHTS: readonly (readonly [SimulatedFaultKind, number])[] = [
  ["killMysqld", 8],
  ["killLeaderMysqld", 20],
  ["killAgent", 8],
  ["killPod", 8],
  ["killAll", 2],
  ["killMajority", 3],
  ["isolate", 6],
  ["isolateLeader", 10],
  ["cutPair", 6],
  ["muteOneWay", 6],
  ["deafenOneWay", 6],
  ["heal", 12],
  ["stallAgent", 8],
  ["stopMysqld", 5],
  ["slowDisk", 4],
  ["transfer", 7],
  ["shutdown", 5],
  ["wipe", 1],
  ["verbsFail", 3],
  ["verbsHang", 5],
  ["losePower", 2],
  ["apiDown", 2],
  ["badNetwork", 4],
  ["lateNetwork", 4],
  ["rebuild", 4],
  ["suspend", 4],
  ["clockJump", 2],
  ["fullDisk", 3],
  ["newTiming", 4],
  ["scaleOut", 9],
  ["scaleIn", 9],
  ["addWitness", 4],
  ["dropWitness", 4],
  ["addLearner", 3],
  ["replace", 4],
  ["loseMajority", 4],
];
const TOTAL_WEIGHT = WEIGHTS.reduce((sum, [, weight]) => sum + weight, 0);

/** The power sometimes fails again while the member is recovering. */
function cutPower(sim: ClusterSimulation, member: SimulatedMember, ms: number): void {
  const { random, clock } = sim;
  member.killPod(ms);
  member.losePower(1 + random.int(12), {
    onlyInBinlog: random.int(4),
    losesEarlierRows: random.chance(0.15),
  });
  if (random.chance(0.4))
    clock.runAfter(ms + random.between(0, 900), () => {
      if (member.durable.recoverable === true) cutPower(sim, member, random.between(10, 300));
    });
}

function crashLater(sim: ClusterSimulation, member: SimulatedMember | undefined, delayMs: number): void {
  sim.lastCrashAt = Math.max(sim.lastCrashAt, sim.clock.now + delayMs);
  sim.clock.runAfter(delayMs, () => member?.killMysqld("SIGKILL"));
}

/** Returns faults within `spanMs`, sorted by time. They often come in bursts. */
export function generateSimulatedFaults(
  random: SeededRandom,
  members: number,
  { spanMs, includesNewKinds }: { readonly spanMs: number; readonly includesNewKinds: boolean },
): SimulatedFault[] {
  const count = 2 + random.int(7);
  const bursts = Array.from({ length: 1 + random.int(3) }, () => random.between(0, spanMs));
  const faults = Array.from({ length: count }, (): SimulatedFault => {
    const startMs = random.chance(0.6)
      ? random.pick(bursts) + random.between(0, 400)
      : random.between(0, spanMs);
    const durationMs = random.chance(0.3) ? random.between(10, 300) : random.between(200, 2_500);
    return { startMs, kind: drawFaultKind(random), memberIndex: random.int(members), durationMs };
  });
  const [seed = 0] = bursts;
  const kinds: SimulatedFaultKind[] = [
    "foreignWrite",
    ...(includesNewKinds ? (["emptyData", "loseSemiSync", "clockStandsStill"] as const) : []),
  ];
  const later = kinds.map((kind, n) => drawRareFault(kind, new SeededRandom(seed + n), { members, spanMs }));
  const stalls = (includesNewKinds ? DEGRADATION_KINDS : []).map((kind, n) =>
    drawRareFault(kind, new SeededRandom(seed + kinds.length + n), { members, spanMs, probability: 1 / 5 }),
  );
  return [...faults, ...later.flat(), ...stalls.flat()].sort((a, b) => a.startMs - b.startMs);
}

/** Returns the faults that only `durability: disk` survives. They often follow another fault closely. */
export function generatePowerFaults(
  random: SeededRandom,
  others: readonly SimulatedFault[],
  { members, lastStartMs }: { readonly members: number; readonly lastStartMs: number },
): SimulatedFault[] {
  return (["losePowerEverywhere", "losePowerAndVolumes"] as const).flatMap((kind) => {
    const { startMs, round } = random.pick(others);
    const fault = { kind, round, memberIndex: random.int(members), durationMs: random.between(200, 2_500) };
    return random.chance(0.5)
      ? [{ ...fault, startMs: Math.min(lastStartMs, Math.max(0, startMs + random.between(-300, 500))) }]
      : [];
  });
}

const DEGRADATION_KINDS = [
  "backlog",
  "backlogAndCrash",
  "freezeLeader",
  "cutAll",
  "corruptPage",
  "flush",
  "flushAllAndCrash",
  "stopApplier",
] as const;

/**
 * By default, adds the fault to one schedule in twelve. It uses a separate generator, so that a seed's other faults stay
 * the same.
 */
function drawRareFault(
  kind: SimulatedFaultKind,
  random: SeededRandom,
  options: { readonly members: number; readonly spanMs: number; readonly probability?: number },
): SimulatedFault[] {
  const { members, spanMs, probability = 1 / 12 } = options;
  if (!random.chance(probability)) return [];
  const startMs = random.between(0, spanMs);
  return [{ startMs, kind, memberIndex: random.int(members), durationMs: random.between(200, 2_500) }];
}

function drawFaultKind(random: SeededRandom): SimulatedFaultKind {
  let left = random.next() * TOTAL_WEIGHT;
  for (const [kind, weight] of WEIGHTS) {
    left -= weight;
    if (left < 0) return kind;
  }
  return "heal";
}

// oxlint-disable-next-line complexity -- one case for each kind, none deeper than a line or two
export function injectSimulatedFault(
  sim: ClusterSimulation,
  { kind, memberIndex: index, durationMs }: SimulatedFault,
): void {
  const { clock, network, members, memberNames } = sim;
  const leader = members.find(({ name }) => name === sim.checker.newestWritableTerm.member);
  const atLeader =
    ["killLeaderMysqld", "isolateLeader", "transfer", "freezeLeader"].includes(kind) ||
    (kind === "losePowerAndVolumes" && durationMs < 1_800);
  const member = (atLeader ? leader : undefined) ?? members[index % members.length];
  if (member === undefined) return;
  const others = memberNames.filter((name) => name !== member.name);
  sim.trace?.(`FAULT ${kind} ${member.name} ${durationMs.toFixed(0)} ms`);
  switch (kind) {
    case "killMysqld":
    case "killLeaderMysqld":
      return member.killMysqld("SIGKILL");
    case "killAgent":
      return member.killAgent(durationMs);
    case "killPod":
      return member.killPod(durationMs);
    case "killAll":
      return members.forEach((one) => one.killPod(sim.random.between(50, durationMs + 100)));
    case "killMajority":
      return members.slice(0, Math.floor(members.length / 2) + 1).forEach((one) => one.killPod(durationMs));
    case "isolate":
    case "isolateLeader":
      return others.forEach(
        (other) => (network.block(member.name, other), network.block(other, member.name)),
      );
    case "cutPair": {
      const other = sim.random.pick(others.length > 0 ? others : [member.name]);
      network.block(member.name, other);
      return network.block(other, member.name);
    }
    case "muteOneWay":
      return others.forEach((other) => network.block(member.name, other));
    case "deafenOneWay":
      return others.forEach((other) => network.block(other, member.name));
    case "heal":
      return network.heal();
    case "stallAgent":
      member.stalledUntil = clock.now + durationMs;
      return;
    case "stopMysqld":
      member.mysqld.stoppedUntil = clock.now + durationMs;
      return;
    case "slowDisk":
      member.slowDiskUntil = clock.now + 2 * durationMs;
      return;
    case "transfer":
      return member.post({ type: "transfer", reason: "requested" });
    case "shutdown":
      return member.shutdown(durationMs);
    case "wipe":
      return tryReserveDataLoss(sim, member) ? (member.killPod(durationMs), member.wipeVolume()) : undefined;
    case "emptyData":
      return tryReserveDataLoss(sim, member) ? (member.killPod(500), member.emptyData()) : undefined;
    case "loseSemiSync":
      return leader?.mysqld.openForWrites === true &&
        leader.mysqld.semisync &&
        tryReserveDataLoss(sim, leader)
        ? leader.loseSemiSync()
        : undefined;
    case "losePower":
      return sim.durability === "disk" || tryReserveDataLoss(sim, member)
        ? cutPower(sim, member, durationMs)
        : undefined;
    case "losePowerEverywhere":
      return cutPowerEverywhere(sim, [], durationMs);
    case "losePowerAndVolumes":
      return cutPowerEverywhere(sim, reserveMinorityOfVolumes(sim, member), durationMs);
    case "suspend": // The whole machine stops for a while.
      return member.freeze(durationMs);
    case "freezeLeader": // Some stalls are ridden out and others are not.
      return member.freeze(1.5 * durationMs);
    case "cutAll":
      network.cutOff(memberNames);
      return clock.runAfter(1.5 * durationMs, () => network.heal());
    case "corruptPage":
      return member.isWitness ? undefined : member.setCorrupt(true);
    case "flush":
      return member.flush();
    case "flushAllAndCrash":
      for (const one of members) one.flush();
      return crashLater(sim, leader, durationMs / 4 - 50);
    case "stopApplier":
      member.mysqld.applierFailsUntil = clock.now + 4 * durationMs;
      return;
    case "backlog":
      return member.startBacklog(4 * durationMs);
    case "backlogAndCrash": // Every member but the target lags, and then the primary's mysqld dies.
      for (const name of others) sim.member(name).startBacklog(4 * durationMs);
      return crashLater(sim, leader, durationMs / 2);
    case "clockJump":
      sim.clocksJumped = true;
      return member.agent?.shiftClock(durationMs);
    case "clockStandsStill": // Like a paused virtual machine that is unaware of the pause afterwards.
      sim.clocksJumped = true;
      sim.checker.membersWithStoppedClock.add(member.name);
      member.stalledUntil = member.mysqld.stoppedUntil = clock.now + durationMs;
      return member.agent?.shiftClock(-durationMs);
    case "fullDisk":
      member.diskFullUntil = clock.now + durationMs;
      return;
    case "newTiming": // Each member receives the new timing at a different time.
      sim.desiredTuning = sim.tuningFor(sim.random.between(700, 4_000));
      return;
    case "verbsFail":
      member.actionsFailUntil = clock.now + 2 * durationMs;
      return;
    case "verbsHang":
      member.actionsHangUntil = clock.now + 4 * durationMs;
      return;
    case "apiDown":
      sim.apiDownUntil = clock.now + 2 * durationMs;
      return;
    case "lateNetwork": // Some messages arrive long after they were sent.
      network.lateMessageRate = 0.1;
      network.lossRate = 0.05;
      return;
    case "rebuild": // Counts as a loss of data: a stalled agent may begin it late.
      return tryReserveDataLoss(sim, member) ? member.post({ type: "rebuild" }) : undefined;
    case "foreignWrite": // The member's vote and data do not count until it is rebuilt.
      if (
        member.mysqld.isUp &&
        !member.mysqld.openForWrites &&
        member !== leader &&
        tryReserveDataLoss(sim, member)
      )
        sim.nonDurableTransactions.push(member.mysqld.writeErrantTransaction());
      return;
    case "badNetwork":
      network.lossRate = 0.15;
      network.duplicationRate = 0.1;
      network.maxDelayMs = 30;
      return;
    default:
      return injectMembershipFault(sim, kind, member, durationMs);
  }
}

/**
 * Simulates an administrator who rebuilds the members with errant writes. Other quarantined members stay
 * quarantined.
 */
function actAsAdministrator(sim: ClusterSimulation): void {
  for (const member of sim.members) {
    const wrote = sim.nonDurableTransactions.some((tx) => member.mysqld.received.hasTransaction(tx));
    if (member.durable.errantGtids !== "" && wrote) member.post({ type: "rebuild" });
  }
  sim.clock.runAfter(1_000, () => actAsAdministrator(sim));
}

/** Clears all network, disk and process faults. */
export function healSimulatedFaults(sim: ClusterSimulation): void {
  sim.trace?.("everything is healed");
  if (!sim.hasAdministrator) actAsAdministrator(sim);
  sim.hasAdministrator = true;
  sim.network.heal();
  sim.network.lossRate = sim.network.duplicationRate = sim.network.lateMessageRate = 0;
  sim.network.maxDelayMs = 4;
  sim.apiDownUntil = 0;
  sim.desiredTuning = sim.tuning;
  for (const member of sim.members) {
    member.actionsFailUntil = member.actionsHangUntil = member.slowDiskUntil = member.diskFullUntil = 0;
    member.stalledUntil = Math.min(member.stalledUntil, sim.clock.now);
    member.mysqld.stoppedUntil = member.mysqld.applierFailsUntil = 0;
    member.setCorrupt(false); // The table is dropped.
  }
}
