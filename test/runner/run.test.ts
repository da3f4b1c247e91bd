import { expect, test } from "vitest";
import { runWithTimeLimit } from "./run";

async function runScript(script: string, minutes: number) {
  let output = "";
  const code = await runWithTimeLimit(["sh", "-c", script], minutes, (text) => (output = text));
  return { code, output };
}

test("returns a command's complete output and its exit code", async () => {
  expect(await runScript("echo one; echo two >&2; exit 3", 1)).toEqual({ code: 3, output: "one\ntwo\n" });
});

test("kills a command and its children at the time limit", async () => {
  const { code, output } = await runScript("sleep 600 & wait", 0.01);
  expect(code).toBe(1);
  expect(output).toBe("timed out after 0 min: sh -c sleep 600 & wait\n");
});

test("reports the name of a command that does not exist", async () => {
  let output = "";
  expect(await runWithTimeLimit(["no-such-command"], 1, (text) => (output = text))).not.toBe(0);
  expect(output).toContain("no-such-command");
});
