import { expect, test, vi } from "vitest";
import { KilledConnections } from "./kills";
import type { Row } from "./session";

const PID = 7;
/** A generous timeout, so that a slow machine does not fail the test. */
const PATIENT = { timeout: 10_000 };
const agent = (Id: number, State = "init"): Row => ({ Id, User: "porpoise", Command: "Query", State });

/** Fakes a mysqld with these sessions. It responds, and honours KILL, while `answers` is set. */
function mysqldWith(...sessions: Row[]) {
  const mysqld = { pid: PID as number | undefined, answers: true, sessions, killed: [] as number[] };
  const query = (sql: string): Promise<readonly Row[]> => {
    if (!mysqld.answers) return Promise.reject(new Error("no answer within 2000 ms"));
    const id = Number(/^KILL CONNECTION (\d+)$/.exec(sql)?.[1]);
    if (id > 0) mysqld.killed.push(id);
    mysqld.sessions = mysqld.sessions.filter(({ Id, State }) => Id !== id || State !== "init");
    return Promise.resolve(mysqld.sessions);
  };
  const kills = new KilledConnections({ pid: () => mysqld.pid, control: () => ({ query }) }, 100);
  let isSettled = false;
  const settled = (): void => void kills.settled().then(() => (isSettled = true));
  return { mysqld, kills, settled, isSettled: () => isSettled };
}
const aWhile = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 50));

test("I8: retries a failed KILL and does not settle until the connection is gone", async () => {
  const { mysqld, kills, settled, isSettled } = mysqldWith(agent(3));
  mysqld.answers = false;
  kills.end(3);
  settled();
  await aWhile();
  expect(isSettled()).toBe(false);
  mysqld.answers = true;
  await vi.waitFor(() => expect(isSettled()).toBe(true), PATIENT);
  expect(mysqld.sessions).toEqual([]);
});

test("settles when mysqld exits, without killing the next mysqld's connections", async () => {
  const { mysqld, kills, settled, isSettled } = mysqldWith(agent(3));
  mysqld.answers = false;
  kills.end(3);
  settled();
  Object.assign(mysqld, { pid: 8, answers: true });
  await vi.waitFor(() => expect(isSettled()).toBe(true), PATIENT);
  expect(mysqld.killed).toEqual([]);
});

test("treats a killed commit that is waiting for its acknowledgement as finished", async () => {
  const { kills } = mysqldWith(agent(3, "Waiting for semi-sync ACK from replica"));
  kills.end(3);
  await kills.settled();
});

test("rejects the wait for killed statements if mysqld never responds", async () => {
  const { mysqld, kills } = mysqldWith(agent(3));
  mysqld.answers = false;
  kills.end(3);
  await expect(kills.settled()).rejects.toThrow("may still run");
  mysqld.pid = undefined;
});

test("I8: kills a previous agent's sessions, however late mysqld responds", async () => {
  const root: Row = { Id: 4, User: "root", Command: "Query", State: "init" };
  const { mysqld, kills, settled, isSettled } = mysqldWith(agent(3), root, agent(5), agent(6));
  mysqld.answers = false;
  const ended = kills.endPreviousAgent("porpoise");
  for (const id of [5, 6]) kills.onOpened(id); // These are the current agent's connections.
  settled();
  await aWhile();
  expect(isSettled()).toBe(false);
  mysqld.answers = true;
  await ended;
  expect(mysqld.killed).toEqual([3]);
});
