import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MysqlConnectionKiller } from "./kills";
import type { SqlRow } from "./session";

const PID = 7;
const agent = (Id: number, State = "init"): SqlRow => ({ Id, User: "porpoise", Command: "Query", State });

/** Fakes a mysqld with these sessions. It responds, and honours KILL, while `answers` is set. */
function createFakeMysqld(...sessions: SqlRow[]) {
  const mysqld = {
    pid: PID as number | undefined,
    answers: true,
    listsSessions: true,
    failsAfterMs: 0,
    sessions,
    killed: [] as number[],
  };
  const query = (sql: string): Promise<readonly SqlRow[]> => {
    if (!mysqld.answers || (!mysqld.listsSessions && sql === "SHOW PROCESSLIST"))
      return new Promise((_, reject) =>
        setTimeout(() => reject(new Error("no answer")), mysqld.failsAfterMs),
      );
    const id = Number(/^KILL CONNECTION (\d+)$/.exec(sql)?.[1]);
    if (id > 0) mysqld.killed.push(id);
    mysqld.sessions = mysqld.sessions.filter(({ Id, State }) => Id !== id || State !== "init");
    return Promise.resolve(mysqld.sessions);
  };
  const kills = new MysqlConnectionKiller({
    pid: () => mysqld.pid,
    controlSession: () => ({ query }),
    onDeadlocked: () => (mysqld.pid = undefined),
  });
  let isSettled = false;
  const settled = (): void => void kills.waitUntilSettled().then(() => (isSettled = true));
  return { mysqld, kills, settled, isSettled: () => isSettled };
}
const pause = () => vi.advanceTimersByTimeAsync(1_000);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("I8: retries a failed KILL and does not settle until the connection is gone", async () => {
  const { mysqld, kills, settled, isSettled } = createFakeMysqld(agent(3));
  mysqld.answers = false;
  kills.kill(3);
  settled();
  await pause();
  expect(isSettled()).toBe(false);
  mysqld.answers = true;
  await pause();
  expect(isSettled()).toBe(true);
  expect(mysqld.sessions).toEqual([]);
});

test("settles when mysqld exits, without killing the next mysqld's connections", async () => {
  const { mysqld, kills, settled, isSettled } = createFakeMysqld(agent(3));
  mysqld.answers = false;
  kills.kill(3);
  settled();
  Object.assign(mysqld, { pid: 8, answers: true });
  await pause();
  expect(isSettled()).toBe(true);
  expect(mysqld.killed).toEqual([]);
});

test("treats a killed commit that is waiting for its acknowledgement as finished", async () => {
  const { kills } = createFakeMysqld(agent(3, "Waiting for semi-sync ACK from replica"));
  kills.kill(3);
  await kills.waitUntilSettled();
});

test("rejects the wait for killed statements if mysqld never responds", async () => {
  const { mysqld, kills } = createFakeMysqld(agent(3));
  mysqld.answers = false;
  kills.kill(3);
  await Promise.all([
    expect(kills.waitUntilSettled()).rejects.toThrow("may still run"),
    vi.advanceTimersByTimeAsync(10_000),
  ]);
  mysqld.pid = undefined;
});

test.each([
  { name: "ends a mysqld that times out for 30 s", failsAfterMs: 2_000, pid: undefined },
  { name: "spares a mysqld that refuses connections, as in a long shutdown", failsAfterMs: 0, pid: PID },
])("$name", async ({ failsAfterMs, pid }) => {
  const { mysqld, kills } = createFakeMysqld(agent(3));
  Object.assign(mysqld, { answers: false, failsAfterMs });
  kills.kill(3);
  await vi.advanceTimersByTimeAsync(29_000);
  expect(mysqld.pid).toBe(PID);
  await vi.advanceTimersByTimeAsync(6_000);
  expect(mysqld.pid).toBe(pid);
  mysqld.pid = undefined;
});

test("spares a mysqld that responds to KILL but is too busy to list its sessions", async () => {
  const { mysqld, kills } = createFakeMysqld(agent(3));
  Object.assign(mysqld, { listsSessions: false, failsAfterMs: 2_000 });
  kills.kill(3);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(mysqld.pid).toBe(PID);
  mysqld.pid = undefined;
});

test("I8: kills a previous agent's sessions, however late mysqld responds", async () => {
  const root: SqlRow = { Id: 4, User: "root", Command: "Query", State: "init" };
  const { mysqld, kills, settled, isSettled } = createFakeMysqld(agent(3), root, agent(5), agent(6));
  mysqld.answers = false;
  const ended = kills.killPreviousAgentSessions("porpoise");
  for (const id of [5, 6]) kills.onOpened(id); // These are the current agent's connections.
  settled();
  await pause();
  expect(isSettled()).toBe(false);
  mysqld.answers = true;
  await pause();
  await ended;
  expect(mysqld.killed).toEqual([3]);
});
