import { expect, test } from "vitest";
import { matchOptionSpelling } from "./configChange";

test.each([
  ["max-connections", { max_connections: 5 }, { "max-connections": 5 }],
  ["skip-autocommit", { autocommit: "ON" }, { "skip-autocommit": false }],
  ["autocommit", { "skip-autocommit": true }, { autocommit: false }],
  ["enable-autocommit", { "disable-autocommit": true }, { "enable-autocommit": false }],
  ["skip-autocommit", { autocommit: "maybe" }, { autocommit: "maybe" }],
])("a spec with %s receives the change %j as %j", (spelling, change, expected) => {
  expect(matchOptionSpelling({ [spelling]: true }, change)).toEqual(expected);
});
