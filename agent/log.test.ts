import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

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
