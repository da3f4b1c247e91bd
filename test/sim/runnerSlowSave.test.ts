/** Runs the agent's real event loop and core during a slow write. The simulator supplies the initial state. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { silentLog } from "../../agent/runtime/log";
import { getNextTimerDeadline, step } from "../../agent/raft/core";
import { MAX_SAVE_WAIT_MS } from "../../agent/raft/core/keepAlive";
import { isServingAsPrimary } from "../../agent/raft/loop/serving";
import { createRaftRunner } from "../../agent/raft/loop/runner";
import { simulateHealthyCluster } from "./healthyCluster";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Continues a simulated member. Its writes wait for `finishWrites`, and its peers answer keep-alive messages. */
function startRunner({ agent: { state, localNow } }) {
  const sent = [];
  const leases = [];
  const startedAt = Date.now();
  const now = () => localNow + Date.now() - startedAt;
  let finishWrites;
  const written = new Promise((resolve) => (finishWrites = resolve));
  const save = vi.fn(() => written);
  const runner = createRaftRunner(state, {
    core: { step, getNextTimerDeadline },
    store: { save },
    mysql: {
      renewLease: (until) => leases.push(until),
      start() {},
      supersede() {},
      suspend() {},
      async setWatchdogArmed() {},
    },
    peers: {
      sendByName() {},
      probe: async () => "unreachable",
      send(to, message) {
        sent.push(message.type);
        if (message.type !== "keepAlive") return;
        const reply = {
          ...message,
          type: "keepAliveReply",
          from: to,
          patienceMs: state.tuning.electionMinMs,
        };
        setTimeout(() => runner.post({ type: "message", message: reply }), 1);
      },
    },
    publisher: {
      publishPrimary() {},
      publishBeforeSwitchover() {},
      onMemberChange() {},
      announce() {},
      getProxyDelayMs: () => 0,
    },
    gate: { open() {}, close() {} },
    exit: async () => undefined,
    clock: {
      now,
      random: () => 0.5,
      runAfter(ms, fire) {
        const timer = setTimeout(fire, Math.ceil(ms));
        return () => clearTimeout(timer);
      },
    },
    log: silentLog,
    onFatalError: (error) => expect.unreachable(String(error)),
  });
  const isServing = () => isServingAsPrimary({ state: runner.snapshot(), now: now(), gateOpen: true });
  return { runner, sent, leases, save, now, finishWrites, isServing };
}

/** A change to asynchronous replication makes the leader write a new configuration. */
async function startSavingLeader(voters) {
  const { leader } = simulateHealthyCluster({ shape: { voters } });
  const fixture = startRunner(leader);
  const { intent, tuning } = leader.agent.state;
  fixture.runner.post({ ...intent, type: "intent", formerClusterIds: [], tuning, lossy: { waitMs: 0 } });
  await vi.advanceTimersByTimeAsync(200);
  expect(fixture.save).toHaveBeenCalledOnce();
  fixture.sent.length = 0;
  return fixture;
}

test("a leader keeps its lease during a slow write, and resumes heartbeats afterwards", async () => {
  const { sent, leases, now, finishWrites, isServing } = await startSavingLeader(3);
  await vi.advanceTimersByTimeAsync(4_000);
  expect(new Set(sent.splice(0))).toEqual(new Set(["keepAlive"]));
  expect(leases.at(-1)).toBeGreaterThan(now());
  finishWrites();
  await vi.advanceTimersByTimeAsync(200);
  expect(new Set(sent)).toEqual(new Set(["heartbeat"]));
  expect(isServing()).toBe(true);
});

test("I7: a leader loses its lease if the write never finishes", async () => {
  const { leases, now, isServing } = await startSavingLeader(3);
  await vi.advanceTimersByTimeAsync(MAX_SAVE_WAIT_MS + 1_000);
  expect(Math.max(...leases)).toBeLessThan(now());
  expect(isServing()).toBe(false);
});

test("a sole voter stays ready during a write of any length", async () => {
  const { isServing } = await startSavingLeader(1);
  await vi.advanceTimersByTimeAsync(2 * MAX_SAVE_WAIT_MS);
  expect(isServing()).toBe(true);
});

test("a sole voter keeps its unlimited lease during a configuration change that adds no voter", async () => {
  const { leases, finishWrites } = await startSavingLeader(1);
  finishWrites();
  await vi.advanceTimersByTimeAsync(200);
  expect(new Set(leases)).toEqual(new Set([Infinity]));
});

test.each([
  {
    name: "only renews its promise while it writes a configuration",
    newTerms: 0,
    replies: ["keepAliveReply"],
  },
  { name: "sends nothing while it writes a new term (I3)", newTerms: 1, replies: [] },
])("a follower $name", async ({ newTerms, replies }) => {
  const { f1 } = simulateHealthyCluster();
  const { runner, sent, finishWrites } = startRunner(f1);
  const { lastHeartbeat } = f1.agent.state.role;
  const config = { ...lastHeartbeat.config, version: lastHeartbeat.config.version + 1 };
  for (const round of [lastHeartbeat.round + 1, lastHeartbeat.round + 2])
    runner.post({
      type: "message",
      message: { ...lastHeartbeat, term: lastHeartbeat.term + newTerms, config, round },
    });
  await vi.advanceTimersByTimeAsync(300);
  expect(sent).toEqual(replies);
  finishWrites();
  await vi.advanceTimersByTimeAsync(0);
  expect(sent).toEqual([...replies, "heartbeatReply", "heartbeatReply"]);
});
