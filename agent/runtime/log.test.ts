import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

/** Runs `script` in a child process that has a `log` variable, and returns the logged messages. */
async function captureLogMessages(script: string): Promise<string[]> {
  const setup = `const log = require(${JSON.stringify(join(__dirname, "log.ts"))}).createAgentLogger({ level: "info", instance: "x" })`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    "--require",
    "tsx/cjs",
    "-e",
    `${setup}; ${script}`,
  ]).catch((error: { stdout: string }) => error);
  return stdout.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line).msg]));
}

const KILL_SELF = "process.kill(process.pid, 'SIGKILL')";

test.each([
  ["before a warning", `log.info({}, "a"); log.warn({}, "b"); ${KILL_SELF}`],
  ["when the process exits", `log.info({}, "a"); log.info({}, "b"); process.exit(70)`],
  ["after the flush delay", `log.info({}, "a"); log.info({}, "b"); setTimeout(() => ${KILL_SELF}, 300)`],
])("buffered log lines are written %s", async (_when, script) => {
  expect(await captureLogMessages(script)).toEqual(["a", "b"]);
});

test("a blocked log reader does not block the agent, and the lines that were dropped are counted", async () => {
  const script = `
    const log = require(${JSON.stringify(join(__dirname, "log.ts"))}).createAgentLogger({ level: "info" });
    for (let line = 0; line < 100; line += 1) log.warn({}, "x".repeat(100_000));
    process.stderr.write("still running");`;
  const child = spawn(process.execPath, ["--require", "tsx/cjs", "-e", script]);
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stderr, "data");
  const lines = (await text(child.stdout)).trim().split("\n");
  const { droppedLines } = JSON.parse(lines.pop() ?? "");
  expect(lines.length + droppedLines).toBe(100);
}, 20_000);
