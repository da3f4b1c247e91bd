import { expect, test } from "vitest";
import { endsInOpenToken } from "./openTokens";

test.each([
  ["SELECT 'it''s', \"a\\\"\", `b\\` /* ' */ -- \r'\n# \"", "", "utf8mb4", false],
  ["SELECT 'a\\'", "", "utf8mb4", true],
  ["SELECT 'a\\'", "NO_BACKSLASH_ESCAPES", "utf8mb4", false],
  ['SELECT "a\\"', "ANSI_QUOTES", "utf8mb4", false],
  ["SELECT '\x95\x5c'", "", "sjis", false],
  ["SELECT '\x95\x5c'", "", "latin1", true],
  ["SELECT 1 --'", "", "utf8mb4", true],
  ["SELECT 1 `a", "", "utf8mb4", true],
  ["SELECT 1 /* a", "", "utf8mb4", true],
])("%j with the mode %j in %s is cut off: %s", (body, sqlMode, charset, expected) => {
  expect(endsInOpenToken(body, { sqlMode, charset })).toBe(expected);
});
