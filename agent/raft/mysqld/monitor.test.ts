import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { CLIENT_HEAD_START_MS, PrimaryHealthMonitor } from "./monitor";
import type { MysqldServer } from "../../mysqld/server";
import type { SqlRow } from "../../mysqld/connections/session";

const STATUS = "Rpl_semi_sync_source_";
const off: SqlRow[] = [{ Variable_name: `${STATUS}status`, Value: "OFF" }];
const guard = { check: async () => undefined, reset: () => undefined };
const LIMITS = {
  monitorIntervalMs: 1,
  nudgeAfterMs: 75,
  probeIntervalMs: 5_000,
  stallTimeoutMs: 10_000,
  diskFullTimeoutMs: 1_000,
};
/** A generous timeout, so that a slow machine does not fail the test. */
const WAIT_OPTIONS = { timeout: 10_000 };
const SERVER = {
  requiredAcks: 1,
  hasBarrierStarted: false,
  limits: LIMITS,
  options: { log: () => undefined, paths: { datadir: "/" } },
};

function openMonitor(server: object) {
  const emit = vi.fn();
  const monitor = new PrimaryHealthMonitor(server as MysqldServer, emit, guard);
  monitor.start(3);
  monitor.onOpened();
  return { monitor, emit };
}

/**
 * Starts monitoring an open primary and waits for the first status query. The test decides when to respond.
 */
async function startMonitor(requiredAcks: number) {
  let answer: (rows: readonly SqlRow[]) => void = () => undefined;
  const kill = vi.fn(() => Promise.resolve());
  const query = vi.fn(() => new Promise<readonly SqlRow[]>((resolve) => (answer = resolve)));
  const server = {
    ...SERVER,
    requiredAcks,
    session: () => ({ query, batch: async () => [await query()], abort: () => undefined }),
    kill,
  };
  const { monitor } = openMonitor(server);
  await vi.waitFor(() => expect(query).toHaveBeenCalled(), WAIT_OPTIONS);
  return {
    server,
    kill,
    /** Responds, waits until the monitor has handled the response, and stops it. */
    async answers(rows: readonly SqlRow[]) {
      answer(rows);
      await new Promise((resolve) => setImmediate(resolve));
      monitor.stop();
    },
  };
}

test.each([
  ["I5: kills mysqld if someone else turned semi-sync off", { before: 1, after: 1, kills: 1 }],
  ["ignores a stale response from before the agent turned semi-sync on", { before: 0, after: 1, kills: 0 }],
  [
    "does not kill mysqld if the agent turned semi-sync off during the query",
    { before: 1, after: 0, kills: 0 },
  ],
  ["does not kill mysqld if semi-sync is meant to be off", { before: 0, after: 0, kills: 0 }],
])("%s", async (_name, { before, after, kills }) => {
  const { server, kill, answers } = await startMonitor(before);
  server.requiredAcks = after;
  await answers(off);
  expect(kill).toHaveBeenCalledTimes(kills);
});

test("reports an unresponsive primary as stalled, once", async () => {
  const server = {
    ...SERVER,
    limits: { ...LIMITS, stallTimeoutMs: 40 },
    session: () => ({ batch: () => Promise.reject(new Error("no answer within 1000 ms")) }),
  };
  const emit = vi.fn();
  const monitor = new PrimaryHealthMonitor(server as unknown as MysqldServer, emit, guard);
  monitor.start(3);
  await new Promise((resolve) => setTimeout(resolve, 60));
  expect(emit, "a primary that has not opened yet is subject to other timeouts").not.toHaveBeenCalled();
  monitor.onOpened();
  await vi.waitFor(() => expect(emit).toHaveBeenCalled(), WAIT_OPTIONS);
  await new Promise((resolve) => setTimeout(resolve, 60));
  monitor.stop();
  expect(emit.mock.calls).toEqual([[{ type: "stalled", term: 3 }]]);
});

test.each([
  { name: "no row of its own", clients: 1, early: [] },
  { name: "only a nudge for a replica that connected after the barrier", clients: 2, early: ["nudge0"] },
])("while the first clients log in, a new primary writes $name", async ({ clients, early }) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const on = Object.entries({ status: "ON", clients }).map(([name, Value]) => ({
    Variable_name: STATUS + name,
    Value,
  }));
  const used = new Set<string>();
  const server = {
    ...SERVER,
    hasBarrierStarted: true,
    limits: { ...LIMITS, monitorIntervalMs: 50 },
    session(purpose: string) {
      used.add(purpose);
      return { query: async () => on, batch: async () => [on], abort: () => undefined };
    },
  };
  const { monitor } = openMonitor(server);
  await vi.advanceTimersByTimeAsync(CLIENT_HEAD_START_MS - 1);
  expect([...used]).toEqual(["monitor", ...early]);
  await vi.advanceTimersByTimeAsync(50);
  expect(used).toContain("probe");
  monitor.stop();
});

describe("when a client's lock blocks the probe", () => {
  let directory: string;
  // Use memory, because a disk that other tests keep busy would appear hung.
  const parent = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();
  beforeEach(async () => void (directory = await mkdtemp(join(parent, "monitor-"))));
  afterEach(() => rm(directory, { recursive: true }));

  /** Monitors an open primary whose probe fails with "Lock wait timeout exceeded". */
  function startLockedMonitor() {
    const on = [
      { Variable_name: `${STATUS}status`, Value: "ON" },
      { Variable_name: `${STATUS}wait_sessions`, Value: "0" },
    ];
    return openMonitor({
      ...SERVER,
      options: { log: () => undefined, paths: { datadir: join(directory, "mysql") } },
      limits: { ...LIMITS, probeIntervalMs: 5, stallTimeoutMs: 200, diskFullTimeoutMs: 200 },
      session: (purpose: string) => ({
        query: () => new Promise(() => undefined),
        batch: () =>
          purpose === "monitor"
            ? Promise.resolve([on])
            : Promise.reject(Object.assign(new Error("Lock wait timeout exceeded"), { errno: 1205 })),
        abort: () => undefined,
      }),
    });
  }

  test("reports no stall if a file can be written to the disk", async () => {
    const { monitor, emit } = startLockedMonitor();
    await new Promise((resolve) => setTimeout(resolve, 500));
    monitor.stop();
    expect(emit).not.toHaveBeenCalled();
  });

  test("reports a stall if the disk hangs", async () => {
    const file = join(directory, "probe");
    execFileSync("mkfifo", [file]); // Opening it for writing blocks until there is a reader.
    const { monitor, emit } = startLockedMonitor();
    await vi.waitFor(() => expect(emit).toHaveBeenCalledWith({ type: "stalled", term: 3 }));
    monitor.stop();
    await (await open(file, "r")).close();
  });
});

test("the time for which the agent was paused does not count as a stall of mysqld", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  const server = {
    requiredAcks: 0,
    options: { log: () => undefined, paths: { datadir: "/" } },
    limits: { monitorIntervalMs: 1_000, stallTimeoutMs: 10_000, diskFullTimeoutMs: 10_000 },
    session: () => ({ batch: () => Promise.reject(new Error("no answer within 1000 ms")) }),
  };
  const { monitor, emit } = openMonitor(server);
  const pollAt = async (seconds: number[]) => {
    for (const second of seconds) {
      now.mockReturnValue(second * 1_000);
      await vi.advanceTimersByTimeAsync(1_000);
    }
  };
  await pollAt([1, 30]);
  expect(emit).not.toHaveBeenCalled();
  await pollAt([32, 34, 36, 38, 40]);
  expect(emit).toHaveBeenCalledWith({ type: "stalled", term: 3 });
  monitor.stop();
});
