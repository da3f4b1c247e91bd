import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { chooseLoadSessionCount, SessionPool } from "./sessionPool";

test.each([
  { gib: 0.5, cores: 16, sessions: 2 },
  { gib: 2, cores: 16, sessions: 4 },
  { gib: 64, cores: 2, sessions: 4 },
  { gib: 64, cores: 16, sessions: 8 },
])("a load with $gib GiB and $cores cores uses $sessions sessions", ({ gib, cores, sessions }) => {
  expect(chooseLoadSessionCount(gib * 2 ** 30, cores)).toBe(sessions);
});

test("runs one task at a time in each session, and starts a task in the session that was borrowed", async () => {
  const pool = new SessionPool(["a", "b", "c"]);
  const busy = new Set<string>();
  let maxBusy = 0;
  for (let task = 0; task < 20; task += 1) {
    const borrowed = await pool.borrow();
    await nextTurn();
    await pool.start(async (session) => {
      expect([session, busy.has(session)]).toEqual([borrowed, false]);
      maxBusy = Math.max(maxBusy, busy.add(session).size);
      for (let turn = 0; turn < task % 9; turn += 1) await nextTurn();
      busy.delete(session);
    });
  }
  await pool.drain();
  expect([maxBusy, busy.size]).toEqual([3, 0]);
});

test("reports a failure without waiting for the other tasks, and starts no more", async () => {
  const pool = new SessionPool(["a", "b", "c"]);
  await pool.start(() => new Promise(() => undefined));
  await pool.start(() => Promise.reject(new Error("the disk is full")));
  await expect(pool.drain()).rejects.toThrow("the disk is full");
  await expect(pool.start(() => Promise.resolve())).rejects.toThrow("the disk is full");
});
