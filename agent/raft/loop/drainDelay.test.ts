import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { silentLog } from "../../runtime/log";
import { systemClock } from "./ports";
import type { RaftState } from "../core/types";
import { sleep } from "../../runtime/sleep";
import { listSuccessorCandidates, NodeDrainDelay } from "./drainDelay";

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

const UUID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";

interface Replica {
  /** When the replica has executed the primary's transaction number `commit`. */
  readonly appliesAt: (commit: number) => number;
  readonly lagMs?: number;
  readonly canCatchUp?: boolean;
}

const CURRENT: Replica = { appliesAt: () => 0 };
/** The replica began a long transaction just before the pod's deletion, so it reports no lag. */
const busyUntil = (ms: number): Replica => ({ appliesAt: () => ms });
const NEVER = busyUntil(Infinity);

interface Conditions {
  graceMs?: number;
  deletionGraceMs?: number;
  shutdownLimitMs: number;
  configuredDelayMs?: number;
  canSwitchOver: boolean;
  replicas: readonly Replica[];
  /** The number of transactions that the primary has executed. */
  commits: number;
  drain?: { readonly ms: number; readonly instance: string };
}

/** Simulates a pod that starts terminating at time 0. The conditions in `later` apply after 3.2 s. */
async function simulate(first: Partial<Conditions>, later: Partial<Conditions> = {}) {
  const limits = { graceMs: 120_000, deletionGraceMs: 120_000, shutdownLimitMs: 115_000 };
  const conditions: Conditions = {
    ...limits,
    canSwitchOver: true,
    replicas: [CURRENT],
    commits: 1,
    ...first,
  };
  const ends: number[] = [];
  let reads = 0;
  let successor: string | undefined;
  const readExecuted = (instance: string): string => {
    const replica = conditions.replicas[Number(instance.at(-1)) - 1] ?? NEVER;
    const applied = [1, 2].filter((commit) => replica.appliesAt(commit) <= Date.now());
    return applied.length === 0 ? "" : `${UUID}:1-${applied.length}`;
  };
  const delay = new NodeDrainDelay({
    getEvictionGraceMs: () => Promise.resolve((reads++, conditions.graceMs)),
    deletionGraceMs: () => Promise.resolve(conditions.deletionGraceMs),
    shutdownLeftMs: () => conditions.shutdownLimitMs - Date.now(),
    getConfiguredDelayMs: () => conditions.configuredDelayMs,
    canSwitchOver: () => conditions.canSwitchOver,
    listCandidates: () =>
      conditions.replicas.map(({ lagMs = 0, canCatchUp = true }, at) => ({
        instance: `shop-${at + 1}`,
        lagMs,
        canCatchUp,
      })),
    gtidsReader: {
      readLocal: () => Promise.resolve(`${UUID}:1-${conditions.commits}`),
      readPeer: (instance) => Promise.resolve(readExecuted(instance)),
    },
    async drainClients() {
      if (conditions.drain) await sleep(conditions.drain.ms);
      return conditions.drain?.instance;
    },
    shutDown(to) {
      ends.push(Date.now());
      successor = to;
    },
    clock: { ...systemClock, now: () => Date.now() },
    log: silentLog,
  });
  void delay.onPodTerminating();
  await vi.advanceTimersByTimeAsync(3_200);
  const [reportedDelayMs, phase] = [delay.delayMs, delay.describeCatchUpWait()];
  Object.assign(conditions, later);
  delay.onStateChange();
  await vi.advanceTimersByTimeAsync(120_000);
  expect([delay.delayMs, delay.describeCatchUpWait(), vi.getTimerCount()]).toEqual([undefined, "", 0]);
  return { ends, reportedDelayMs, reads, phase, successor };
}

async function simulateTermination(first: Partial<Conditions>, later: Partial<Conditions> = {}) {
  const { ends, reportedDelayMs, reads } = await simulate(first, later);
  return { ends, reportedDelayMs, reads };
}

/** Simulates a deletion without an eviction, by default while neither replica makes progress. */
async function simulateDeletion(first: Partial<Conditions>, later: Partial<Conditions> = {}) {
  const { ends, ...rest } = await simulate({ graceMs: 0, replicas: [NEVER, NEVER], ...first }, later);
  expect(ends).toHaveLength(1);
  return { ...rest, endsAfterS: Math.floor((ends[0] ?? NaN) / 1_000) };
}

test.each([
  ["for 15 s by default", {}, 15_000],
  ["for the configured delay", { configuredDelayMs: 40_000 }, 40_000],
  ["until a minute of its grace period is left", { graceMs: 70_000 }, 10_000],
  [
    "until 30 s before the supervisor's limit",
    { configuredDelayMs: 60_000, shutdownLimitMs: 50_000 },
    20_000,
  ],
])("an evicted primary keeps serving %s", async (_what, conditions, ms) => {
  expect(await simulateTermination(conditions)).toMatchObject({ ends: [ms], reportedDelayMs: ms });
});

test.each([
  ["the pod is not being evicted", { graceMs: 0 }, 1],
  ["the grace period is a minute or less", { graceMs: 60_000 }, 1],
  ["the API server does not respond", { graceMs: undefined }, 1],
  ["the configured delay is 0", { configuredDelayMs: 0 }, 0],
  ["no switchover is possible", { canSwitchOver: false }, 0],
])("the shutdown starts immediately if %s", async (_what, conditions, reads) => {
  expect(await simulateTermination(conditions)).toEqual({ ends: [0], reportedDelayMs: undefined, reads });
});

test.each([
  ["ends early if the member stops being the primary", { canSwitchOver: false }, 3_200],
  ["ends early if the grace period is shortened", { graceMs: 1_000 }, 3_500],
  ["ends early if it is set to 0", { configuredDelayMs: 0 }, 3_500],
  ["continues if the API server stops responding", { graceMs: undefined }, 15_000],
])("the drain delay %s", async (_what, later, at) => {
  expect((await simulateTermination({}, later)).ends).toEqual([at]);
});

test("a deleted primary waits for a replica that shows no lag yet, and switches over to it", async () => {
  expect(await simulateDeletion({ replicas: [NEVER, busyUntil(50_000)] })).toMatchObject({
    endsAfterS: 50,
    successor: "shop-2",
    phase: "; the pod is terminating, and the switchover waits up to 82 s for shop-1 or shop-2 to catch up",
  });
});

test("an evicted primary waits for a replica after the drain delay", async () => {
  const conditions = { graceMs: 120_000, replicas: [busyUntil(50_000)] };
  expect(await simulateDeletion(conditions)).toMatchObject({
    endsAfterS: 50,
    reportedDelayMs: 15_000,
    phase: "",
  });
});

test("the primary also waits for a long transaction that was committed during the wait", async () => {
  const replicas = [{ appliesAt: (commit: number) => commit * 20_000 }];
  expect((await simulateDeletion({ replicas }, { commits: 2 })).endsAfterS).toBe(40);
});

test.each<[string, Partial<Conditions>, string | undefined]>([
  ["both replicas are current", { replicas: [CURRENT, CURRENT] }, undefined],
  ["one replica is current", { replicas: [NEVER, CURRENT] }, "shop-2"],
  ["no replica can catch up", { replicas: [{ ...NEVER, canCatchUp: false }] }, undefined],
  ["there is no replica", { replicas: [] }, undefined],
  ["the grace period is unknown", { deletionGraceMs: undefined }, undefined],
  ["the grace period is needed for the shutdown", { deletionGraceMs: 29_000 }, undefined],
  ["the drain delay is 0", { configuredDelayMs: 0 }, undefined],
])("a deleted primary does not wait if %s", async (_what, conditions, successor) => {
  expect(await simulateDeletion(conditions)).toMatchObject({ endsAfterS: 0, successor, phase: "" });
});

test.each<[string, Partial<Conditions>, Partial<Conditions>, number]>([
  ["30 s before the supervisor's limit", {}, {}, 85],
  ["30 s before the end of a shorter grace period", { deletionGraceMs: 60_000 }, {}, 30],
  ["within the supervisor's limit if the grace period is longer", { deletionGraceMs: 600_000 }, {}, 85],
  ["when a second deletion shortens the grace period", {}, { deletionGraceMs: 1_000 }, 3],
  ["at the known limit if the API server stops responding", {}, { deletionGraceMs: undefined }, 85],
  ["when the replicas stop too", {}, { replicas: [{ ...NEVER, canCatchUp: false }] }, 3],
  ["when the member stops being the primary", {}, { canSwitchOver: false }, 3],
  [
    "at the limit if a replica keeps reporting too much lag",
    { replicas: [{ ...CURRENT, lagMs: 3_000 }] },
    {},
    85,
  ],
])("the wait for a replica ends %s", async (_what, first, later, endsAfterS) => {
  expect(await simulateDeletion(first, later)).toMatchObject({ endsAfterS, successor: undefined });
});

test.each([
  ["keeps the drained replica as the target if it is still current", 5_300, "shop-2"],
  ["changes the target if the drained replica has fallen behind", 60_000, "shop-1"],
])("after a long drain of the clients, the primary %s", async (_what, applyMs, successor) => {
  const drained: Replica = { appliesAt: (commit) => (commit - 1) * applyMs };
  const conditions = { replicas: [CURRENT, drained], drain: { ms: 5_000, instance: "shop-2" } };
  expect(await simulateDeletion(conditions, { commits: 2 })).toMatchObject({ endsAfterS: 5, successor });
});

test.each([
  ["is applying", {}, true],
  ["has a stopped applier", { health: { serving: false, lagMs: 9_000, address: "" } }, false],
  ["is shutting down", { canVote: false }, false],
  ["is not receiving", { receivingTerm: 0 }, false],
  ["does not respond", { lastReplyAt: -10_000 }, false],
])("the primary knows whether a replica can catch up that %s", (_what, change, canCatchUp) => {
  const health = { serving: true, lagMs: 9_000, address: "" };
  const peer = { id: "shop-1.b", lastReplyAt: 0, receivingTerm: 4, canVote: true, health, ...change };
  const config = { voters: ["shop-0.a", "shop-1.b", "shop-2.w"], witnesses: ["shop-2.w"] };
  const state = {
    role: { role: "leader", peers: { [peer.id]: peer } },
    durable: { memberId: "shop-0.a", term: 4, config },
    tuning: { electionMaxMs: 1_200 },
  } as unknown as RaftState;
  expect(listSuccessorCandidates(state, 100)).toMatchObject([{ instance: "shop-1", canCatchUp }]);
});
