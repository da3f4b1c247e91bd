import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { MemoryWatcher, type MemoryWatcherPorts } from "./memory";
import { assessMemory, type SessionMemory } from "./memorySuspect";

const MIB = 2 ** 20;
const SUSPECT = { account: "app", digest: "aa", statement: "SELECT ?" };
const session = (mib: number, change: Partial<SessionMemory> = {}): SessionMemory => ({
  ...SUSPECT,
  isClient: true,
  bytes: mib * MIB,
  ...change,
});
const IDLE = { digest: undefined, statement: undefined };

test.each([
  ["names a statement that stands out", [session(20), session(1, { digest: "bb" })], 0, SUSPECT],
  ["names a statement that several sessions run", [session(20), session(19)], 0, SUSPECT],
  ["names only the account of an idle session", [session(200, IDLE)], 0, { account: "app" }],
  ["names nobody among similar sessions", [session(20), session(8, { digest: "bb" })], 0, undefined],
  ["names nobody if all sessions are small", [session(1)], 0, undefined],
  ["names nobody if the applier is largest", [session(99, { isClient: false }), session(20)], 0, undefined],
  ["names nobody if the buffer pool explains the growth", [session(10)], 190, undefined],
  ["names nobody without the Performance Schema", [], 0, undefined],
])("when mysqld grows, the assessment %s", (...[, sessions, poolMib, expected]) => {
  const before = assessMemory({ residentBytes: 500 * MIB, bufferPoolBytes: 0, sessions: [] }, undefined);
  const sample = { residentBytes: 700 * MIB, bufferPoolBytes: poolMib * MIB, sessions };
  expect(assessMemory(sample, before).suspect).toEqual(expected);
});

/** Returns a watcher that has seen the suspect make mysqld grow. */
async function watchGrowingMysqld(overrides: Partial<MemoryWatcherPorts> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "memory-"));
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 5 }));
  const state = { mib: 500, nowMs: 0, queries: 0, sessions: [] as SessionMemory[] | undefined };
  const server: Writable<MemoryWatcherPorts["server"]> = {
    runningPid: 7,
    hasAgentLoggedIn: true,
    lastCrash: undefined,
  };
  const ports: MemoryWatcherPorts = {
    suspectFile: join(directory, "suspect.json"),
    server,
    readResidentBytes: () => state.mib * MIB,
    querySample() {
      state.queries += 1;
      const { sessions } = state;
      return sessions
        ? Promise.resolve({ sessions, bufferPoolBytes: 0 })
        : Promise.reject(new Error("timeout"));
    },
    countJsonValues: () => Promise.resolve(),
    log: () => undefined,
    now: () => state.nowMs,
    ...overrides,
  };
  const watcher = new MemoryWatcher(ports);
  const poll = (change: Partial<typeof state>): Promise<void> => {
    Object.assign(state, change);
    return watcher.poll();
  };
  const exit = (afterMs = 0): void => {
    server.runningPid = undefined;
    server.lastCrash = { at: new Date(Date.now() + afterMs).toISOString(), how: "was killed", errors: [] };
  };
  await poll({});
  await poll({ mib: 700, sessions: [session(20)] });
  return { watcher, ports, server, state, poll, exit };
}
type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

test("a new agent names the suspect after the whole container was killed", async () => {
  const { ports, exit } = await watchGrowingMysqld();
  await vi.waitUntil(() => existsSync(ports.suspectFile));
  exit();
  expect(new MemoryWatcher(ports).explainLastEnd()?.suspect).toEqual(SUSPECT);
  writeFileSync(ports.suspectFile, '{"sinceMs":1,"suspect":');
  expect(new MemoryWatcher(ports).explainLastEnd()).not.toHaveProperty("suspect");
});

test("a failure to have JSON values counted is logged and retried, and does not prevent samples", async () => {
  const countJsonValues = vi.fn().mockRejectedValueOnce(new Error("timeout")).mockResolvedValue([]);
  const log = vi.fn();
  const { watcher, poll, exit } = await watchGrowingMysqld({ countJsonValues, log });
  expect(log).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("JSON"), { error: "timeout" });
  for (const nowMs of [29_000, 30_000, 90_000]) await poll({ nowMs });
  expect(countJsonValues).toHaveBeenCalledTimes(2);
  exit();
  expect(watcher.explainLastEnd()?.suspect).toEqual(SUSPECT);
});

test("the suspect is kept when mysqld stops answering", async () => {
  const { watcher, poll, exit } = await watchGrowingMysqld();
  await poll({ mib: 900, sessions: undefined });
  exit();
  expect(watcher.explainLastEnd()?.suspect).toEqual(SUSPECT);
});

test("a statement that has finished is cleared, and a stable mysqld is then not queried", async () => {
  const { watcher, state, poll, exit } = await watchGrowingMysqld();
  await poll({ nowMs: 2_000, sessions: [] });
  await poll({ nowMs: 60_000, mib: 704, queries: 0 });
  exit();
  expect(watcher.explainLastEnd()).not.toHaveProperty("suspect");
  expect(state.queries).toBe(0);
});

test("the suspect explains only the exit of its own mysqld", async () => {
  const { watcher, server, poll, exit } = await watchGrowingMysqld();
  server.lastCrash = { at: "2020-01-01T00:00:00Z", how: "was killed", errors: [] };
  expect(watcher.explainLastEnd()).not.toHaveProperty("suspect");
  exit();
  Object.assign(server, { runningPid: 8, hasAgentLoggedIn: false });
  await poll({});
  expect(watcher.explainLastEnd()?.suspect).toEqual(SUSPECT);
  exit(1_000);
  expect(watcher.explainLastEnd()).not.toHaveProperty("suspect");
});
