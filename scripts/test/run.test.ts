import { expect, test } from "vitest";
import { run } from "./run";

async function said(script: string, minutes: number) {
  let output = "";
  const code = await run(["sh", "-c", script], minutes, (text) => (output = text));
  return { code, output };
}

test("returns a command's complete output and its exit code", async () => {
  expect(await said("echo one; echo two >&2; exit 3", 1)).toEqual({ code: 3, output: "one\ntwo\n" });
});

test("kills a command and its children at the time limit", async () => {
  const { code, output } = await said("sleep 600 & wait", 0.01);
  expect(code).toBe(1);
  expect(output).toBe("timed out after 0 min: sh -c sleep 600 & wait\n");
});

test("reports the name of a command that does not exist", async () => {
  let output = "";
  expect(await run(["no-such-command"], 1, (text) => (output = text))).not.toBe(0);
  expect(output).toContain("no-such-command");
});
