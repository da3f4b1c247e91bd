import { expect, test } from "vitest";
import { waitUntil } from "./waits";

test("waitUntil retries a condition that rejects", async () => {
  let attempts = 0;
  const condition = (): Promise<boolean> => {
    attempts += 1;
    return attempts < 3 ? Promise.reject(new Error("starting")) : Promise.resolve(true);
  };
  await waitUntil("an answer", condition);
  expect(attempts).toBe(3);
});

test("waitUntil's timeout names the condition, and includes an error only if the last attempt failed", async () => {
  const throwRefused = (): never => {
    throw new Error("refused");
  };
  await expect(waitUntil("the port", throwRefused, 50)).rejects.toThrow(
    'timed out after 50 ms waiting for "the port"; last error: Error: refused',
  );
  let attempts = 0;
  const succeedsOnRetry = (): boolean => {
    attempts += 1;
    return attempts === 1 ? throwRefused() : false;
  };
  await expect(waitUntil("success", succeedsOnRetry, 50)).rejects.toThrow(
    /^timed out after 50 ms waiting for "success"$/,
  );
});
