/** Tests the retries and timeouts of store requests. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { classifyStoreError } from "./problems";
import { StoreRequestRunner, type SdkAbortOptions, type StoreRequestLimits } from "./requests";
import { StoreSession } from "./session";

const requests = (limits: Partial<StoreRequestLimits>) =>
  new StoreRequestRunner(
    { requestTimeoutMs: 1_000, retryTimeoutMs: 1_000, ...limits },
    classifyStoreError,
    new StoreSession(),
  );
const coded = (code: string): Error => Object.assign(new Error(code), { code });

test("retries a store request only after a transient error", async () => {
  let attempts = 0;
  const answer = async (): Promise<string> => {
    if (++attempts < 2) throw coded("ECONNRESET");
    return "at last";
  };
  expect(await requests({}).send(answer)).toBe("at last");
  expect(attempts).toBe(2);
  const refused = async (): Promise<never> => {
    attempts++;
    throw coded("ENOSPC");
  };
  await expect(requests({}).send(refused)).rejects.toThrow("ENOSPC");
  expect(attempts).toBe(3);
});

test("times out a store request, allowing extra time for its payload", async () => {
  const silent = ({ abortSignal }: SdkAbortOptions): Promise<never> =>
    sleep(60_000, undefined as never, { signal: abortSignal });
  const begun = performance.now();
  await expect(requests({ requestTimeoutMs: 100 }).sendOnce(silent)).rejects.toMatchObject({
    code: "ETIMEDOUT",
  });
  expect(performance.now() - begun).toBeGreaterThan(90);
  const late = (): Promise<string> => sleep(200, "late");
  expect(await requests({ requestTimeoutMs: 100 }).sendOnce(late, 1_000_000)).toBe("late");
});

test("reports the cause of a wait until the request has ended", async () => {
  const causes: unknown[] = [];
  await requests({ onWait: (cause) => causes.push(cause) }).retry(async (attempt) => {
    if (attempt === 1) throw coded("ECONNRESET");
  });
  expect(causes).toEqual(["no response", undefined]);
});
