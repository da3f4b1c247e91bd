import { expect, test } from "vitest";
import { PendingQueries } from "./pendingQueries";

test("delivers a query's response and retains nothing", async () => {
  const waiters = new PendingQueries();
  const answers = Array.from({ length: 100 }, (_, at) => waiters.wait(Promise.resolve(at)));
  expect(waiters.size).toBe(100);
  expect((await Promise.all(answers)).at(-1)).toBe(99);
  expect(waiters.size).toBe(0);
});

test("delivers a query's error and retains nothing", async () => {
  const waiters = new PendingQueries();
  await expect(waiters.wait(Promise.reject(new Error("no")))).rejects.toThrow("no");
  expect(waiters.size).toBe(0);
});

test("rejects pending and later queries when the connection breaks", async () => {
  const waiters = new PendingQueries();
  const hanging = waiters.wait(new Promise(() => undefined));
  waiters.rejectAll(new Error("broken"));
  await expect(hanging).rejects.toThrow("broken");
  await expect(waiters.wait(Promise.resolve(1))).rejects.toThrow("broken");
  expect(waiters.size).toBe(0);
});
