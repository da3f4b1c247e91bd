import { expect, test } from "vitest";
import { captureProcessOutput } from "./processes";

test("a program that exceeds its time limit is reported as timed out", async () => {
  await expect(captureProcessOutput("sleep", ["4"], "", 10)).rejects.toThrow(
    "sleep did not finish within 0.01 s",
  );
});
