/** Tests the retries and timeouts of store requests. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { problemOf } from "./problems";
import { Requests, type Until } from "./requests";

const requests = (limits: { requestMs?: number; patienceMs?: number }) =>
  new Requests({ requestMs: 1_000, patienceMs: 1_000, ...limits }, problemOf);
const coded = (code: string): Error => Object.assign(new Error(code), { code });

test("retries a store request only after a transient error", async () => {
  let asked = 0;
  const answer = async (): Promise<string> => {
    if (++asked < 2) throw coded("ECONNRESET");
    return "at last";
  };
  expect(await requests({}).ask(answer)).toBe("at last");
  expect(asked).toBe(2);
  const refused = async (): Promise<never> => {
    asked++;
    throw coded("ENOSPC");
  };
  await expect(requests({}).ask(refused)).rejects.toThrow("ENOSPC");
  expect(asked).toBe(3);
});

test("times out a store request, allowing extra time for its payload", async () => {
  const silent = ({ abortSignal }: Until): Promise<never> =>
    sleep(60_000, undefined as never, { signal: abortSignal });
  const begun = performance.now();
  await expect(requests({ requestMs: 100 }).once(silent)).rejects.toMatchObject({ code: "ETIMEDOUT" });
  expect(performance.now() - begun).toBeGreaterThan(90);
  const late = (): Promise<string> => sleep(200, "late");
  expect(await requests({ requestMs: 100 }).once(late, 1_000_000)).toBe("late");
});
