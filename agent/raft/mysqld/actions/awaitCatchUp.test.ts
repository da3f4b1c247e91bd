import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { sleep } from "../../../runtime/sleep";
import { awaitApplierCatchUp } from "./awaitCatchUp";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([
  ["immediately if it has no backlog", [0, 5], 5],
  ["once it has worked off its backlog", [120, 60, 30, 15], 225],
  ["at the timeout if it does not catch up", [100, 100, 100, 100, 100], 350],
])("the wait for the applier ends %s", async (_who, takesMs, totalMs) => {
  const left = [...takesMs];
  const batch = async ([wait = ""]: readonly string[]) => {
    await sleep(Math.min(left.shift() ?? Infinity, Number(/, ([\d.]+)\)/.exec(wait)?.[1]) * 1_000));
    return [];
  };
  const from = performance.now();
  const took = awaitApplierCatchUp({ batch }).then(() => performance.now() - from);
  await vi.runAllTimersAsync();
  expect(await took).toBe(totalMs);
});
