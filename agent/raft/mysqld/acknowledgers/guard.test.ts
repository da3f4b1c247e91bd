import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { DumpThreadPort } from "./dumpThreads";
import { ExternalSemiSyncGuard } from "./guard";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A guard whose mysqld has one external semi-synchronous replica. */
function setUp(overrides: Partial<DumpThreadPort> = {}) {
  const calls: string[] = [];
  const thread = { id: 9, user: "cdc", host: "10.0.0.9", isExternal: true, phase: "streaming" as const };
  const mysqld: DumpThreadPort = {
    sample: async () => ({ semiSyncClients: 1, threads: [{ ...thread }], replicas: [] }),
    readVerdicts: async () => new Map([[thread.id, { mode: "semiSync", uuid: "a" }]]),
    disconnect: async (id) => void calls.push(`disconnect ${id}`),
    stopReplica: async (uuid) => void calls.push(`stop ${uuid}`),
    delayLogins: async (delays) => void calls.push(`delay [${delays.map(({ kind }) => kind).join()}]`),
    ...overrides,
  };
  const guard = new ExternalSemiSyncGuard(mysqld, () => undefined);
  return { guard, calls, thread, poll: (isEnforced = true) => guard.check({ fingerprint: "", isEnforced }) };
}

test("leaves a semi-synchronous replica alone until commits wait for acknowledgements", async () => {
  const { calls, poll } = setUp();
  await poll(false);
  expect(calls).toEqual([]);
  await poll(true);
  expect(calls).toEqual(["stop a"]);
});

test("delays logins only when a stopped replica returns, and removes the delay after a minute", async () => {
  const { calls, poll, thread } = setUp();
  await poll();
  thread.id += 1;
  await poll();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(calls).toEqual(["stop a", "delay [throttle]", "stop a", "delay []"]);
});

test.each(["observe", "stopReplica", "delayLogins"])(
  "still disconnects the replica when %s fails",
  async (step) => {
    const { calls, poll } = setUp({ [step]: () => Promise.reject(new Error("injected")) });
    await poll();
    await poll();
    expect(calls).toContain("disconnect 9");
  },
);

test("reports the account for an hour, also after the instance has stopped being the primary", async () => {
  const { guard, poll } = setUp();
  await poll();
  guard.reset();
  expect(guard.report).toEqual([{ user: "cdc", host: "10.0.0.9", at: new Date().toISOString() }]);
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(guard.report).toBeUndefined();
});
