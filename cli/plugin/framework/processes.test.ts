import { expect, test } from "vitest";
import { captureProcessOutput, startStreamingProcess } from "./processes";

test("a program that exceeds its time limit is reported as timed out", async () => {
  await expect(captureProcessOutput("sleep", ["4"], "", 10)).rejects.toThrow(
    "sleep did not finish within 0.01 s",
  );
});

test("the output of a streaming process can be read after the process has exited", async () => {
  const { lines, ended } = await startStreamingProcess(
    "sh",
    ["-c", "head -n 1; echo two; echo oops >&2; exit 3"],
    Promise.resolve("one\n"),
  );
  // This process starts later and takes longer.
  await captureProcessOutput("sleep", ["0.1"], "");
  const read: string[] = [];
  for await (const line of lines) read.push(line);
  expect([read, await ended]).toEqual([["one", "two"], { code: 3, err: "oops\n" }]);
});

test("stopping a streaming process closes its standard input", async () => {
  const process = await startStreamingProcess("cat", [], new Promise(() => undefined));
  process.stop();
  expect(await process.lines[Symbol.asyncIterator]().next()).toMatchObject({ done: true });
  expect(await process.ended).toEqual({ code: 0, err: "" });
});
