import { expect, test } from "vitest";
import type { SchemaTrialFailure } from "../migration/trial/schemaTrial";
import { buildSchemaCheckResult, truncateSchemaCheckResult } from "./report";

test("a long result fits into a termination message, keeps problems first and counts the rest", () => {
  const problems = Array.from(
    { length: 500 },
    (_, at) => `The table 商店.${"表".repeat(60)}${at} is "wrong".`,
  );
  const result = truncateSchemaCheckResult({ problems, warnings: ["Short."], omitted: 0 });
  expect(Buffer.byteLength(JSON.stringify(result))).toBeLessThan(4_096);
  expect(result).toMatchObject({ warnings: [], omitted: 501 - result.problems.length });
  expect(result.problems[0]).toBe(problems[0]);
});

test.each([
  { functions: ["OWN"], problems: 0, warnings: 1 },
  { functions: ["OWN", "REMOVED"], problems: 1, warnings: 0 },
])(
  "calls of $functions block the upgrade only if one is not a loadable function",
  ({ functions, problems, warnings }) => {
    const failure: SchemaTrialFailure = {
      object: { kind: "PROCEDURE", db: "shop", name: "p", sessionSettings: [], definition: Buffer.alloc(0) },
      cause: { kind: "missingFunctions", functions },
    };
    const result = buildSchemaCheckResult([failure], {
      series: "8.4",
      brokenViews: new Set(),
      loadableFunctions: new Set(["OWN"]),
    });
    expect([result.problems.length, result.warnings.length]).toEqual([problems, warnings]);
  },
);
