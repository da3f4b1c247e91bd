import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { classifySandboxLock } from "./lock";
import { listCheckoutProcesses } from "./processes";
import { testOnLinux } from "../test/kit/platform";
import { isProcessAlive, readProcessStartTime, withFileLock } from "../scripts/lib/fileLock";

const dir = mkdtempSync(join(tmpdir(), "porpoise-lock-"));
afterAll(() => rmSync(dir, { recursive: true }));

const held = { checkout: "/a", pid: 1 };

test.each([
  { name: "no checkout holds it", holder: undefined, checkout: "/a", alive: false, verdict: "free" },
  { name: "this checkout holds it", holder: held, checkout: "/a", alive: true, verdict: "ours" },
  { name: "this checkout held it and crashed", holder: held, checkout: "/a", alive: false, verdict: "ours" },
  { name: "another checkout holds it", holder: held, checkout: "/b", alive: true, verdict: "refused" },
  { name: "another checkout crashed", holder: held, checkout: "/b", alive: false, verdict: "stale" },
])("the sandbox lock is $verdict when $name", ({ holder, checkout, alive, verdict }) => {
  expect(classifySandboxLock(holder, { checkout, alive })).toBe(verdict);
});

testOnLinux("it reads /proc")("a process does not count as alive when its PID has been reused", () => {
  expect(isProcessAlive(process.pid, readProcessStartTime(process.pid))).toBe(true);
  expect(isProcessAlive(process.pid, "1")).toBe(false);
});

testOnLinux("it reads /proc")("two tasks that need the same file lock run one after the other", async () => {
  const file = join(dir, "both.lock");
  const trace: string[] = [];
  const work = (name: string) =>
    withFileLock(file, async () => {
      trace.push(`${name} begins`);
      await sleep(30);
      trace.push(`${name} ends`);
    });
  await Promise.all([work("a"), work("b")]);
  expect(trace).toEqual(["a begins", "a ends", "b begins", "b ends"]);
  expect(existsSync(file)).toBe(false);
});

test("a lock whose holder died is taken over", async () => {
  const file = join(dir, "dead.lock");
  writeFileSync(file, JSON.stringify({ checkout: "/gone", pid: 2 ** 22 + 1 }));
  expect(await withFileLock(file, () => Promise.resolve("done"))).toBe("done");
});

testOnLinux("it reads /proc")(
  "finds the processes that run in a checkout, but not in a directory with the same prefix",
  () => {
    expect(listCheckoutProcesses(CHECKOUT_ROOT)).toContain(process.pid);
    expect(listCheckoutProcesses(`${CHECKOUT_ROOT}-other`)).toEqual([]);
  },
);
