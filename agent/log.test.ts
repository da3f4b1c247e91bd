import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

/** Runs `script` in a child process that has a `log` variable, and returns the logged messages. */
async function printed(does: string): Promise<string[]> {
  const made = `const log = require(${JSON.stringify(join(__dirname, "log.ts"))}).createLog({ level: "info", instance: "x" })`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    "--require",
    "tsx/cjs",
    "-e",
    `${made}; ${does}`,
  ]).catch((error: { stdout: string }) => error);
  return stdout.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line).msg]));
}

const DIES = "process.kill(process.pid, 'SIGKILL')";

test.each([
  ["before a warning", `log.info({}, "a"); log.warn({}, "b"); ${DIES}`],
  ["when the process exits", `log.info({}, "a"); log.info({}, "b"); process.exit(70)`],
  ["after the flush delay", `log.info({}, "a"); log.info({}, "b"); setTimeout(() => ${DIES}, 300)`],
])("buffered log lines are written %s", async (_when, does) => {
  expect(await printed(does)).toEqual(["a", "b"]);
});
