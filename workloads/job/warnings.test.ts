import { expect, test } from "vitest";
import { addWarningsToResult } from "./warnings";

test("a long warning is shortened to fit the termination message, and does not hide the next one", () => {
  const result = addWarningsToResult({ gtids: "x".repeat(3_000) }, ["表".repeat(5_000), "Events are held."]);
  expect(Buffer.byteLength(JSON.stringify(result))).toBeLessThanOrEqual(4_096);
  expect(result).toMatchObject({ warnings: [expect.stringMatching(/^表+…$/), "Events are held."] });
});

test("warnings beyond the limit of the status are counted", () => {
  const all = Array.from({ length: 20 }, (_, at) => String(at));
  expect(addWarningsToResult({}, all)).toEqual({
    warnings: [...all.slice(0, 15), "The Job logged 20 warnings in total."],
  });
});
