import { expect, test } from "vitest";
import { defineCommandStep } from "./steps";

const runScript = (script: string) =>
  defineCommandStep("a step", 1, "sh", "-c", script).run(1, () => undefined);

test("a failed command step reports the last 12 lines of its output", async () => {
  const lastLines = [9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20].map((line) => `      ${line}`);
  expect(await runScript("seq 20; exit 1")).toEqual({
    passed: 0,
    failed: 1,
    failures: [["a step", ...lastLines].join("\n")],
  });
});

test("a command step that passes reports no output", async () => {
  expect(await runScript("seq 20")).toEqual({ passed: 1, failed: 0 });
});
