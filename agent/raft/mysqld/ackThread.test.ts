import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { testOnLinux } from "../../../test/kit/platform";
import { sleep } from "../../runtime/sleep";
import { isWakeableAckThread, wakeAckThreadDuring } from "./ackThread";

const MYSQLD_THREAD = { Name: "ss_ack", SigBlk: "0000000000084a07", SigCgt: "00000001000024e8" };

test.each([
  ["mysqld's acknowledgement thread", {}, true],
  ["another thread", { Name: "connection" }, false],
  ["a process without a handler", { SigCgt: "00000001000004e8" }, false],
  ["a thread that blocks the signal", { SigBlk: "0000000000086a07" }, false],
  ["a kernel that reports no handlers", { SigCgt: "" }, false],
])("decides whether to send the signal for %s", (_name, change, expected) => {
  const lines = Object.entries({ ...MYSQLD_THREAD, ...change }).map(
    ([name, value]) => `${name}:\t${value}\n`,
  );
  expect(isWakeableAckThread(lines.join(""))).toBe(expected);
});

async function startNamedProcess(setup: string) {
  const script = `process.title = "ss_ack"; ${setup}; process.stdin.resume(); console.log("ready")`;
  const child = spawn(process.execPath, ["-e", script]);
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  return child;
}

testOnLinux("it reads /proc")("signals the thread while the statement is running", async () => {
  const child = await startNamedProcess('process.on("SIGALRM", () => console.log("woken"))');
  expect(String(await wakeAckThreadDuring(child.pid, once(child.stdout, "data")))).toContain("woken");
});

test("does not signal a process that the signal would terminate", async () => {
  const child = await startNamedProcess("");
  const exit = once(child, "exit");
  await wakeAckThreadDuring(child.pid, sleep(20));
  child.stdin.end();
  expect(await exit).toEqual([0, null]);
});
