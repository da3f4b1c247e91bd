import { expect, test } from "vitest";
import { planBinlogRotation, type BinlogRotationState } from "./rotation";

test("rotates the binary log after a fixed number of new transactions, and restarts the count after a clone", () => {
  let file: BinlogRotationState | undefined;
  const rotations = [5_000, 5_090, 5_110, 5_150, 5_215, 40, 90, 141].filter((executed) => {
    const [next, rotate] = planBinlogRotation(file, executed, 100);
    file = next;
    return rotate;
  });
  expect(rotations).toEqual([5_110, 5_215, 141]);
});
