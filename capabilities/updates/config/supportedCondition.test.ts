import { expect, test } from "vitest";
import { evaluateVersionSupport } from "./supportedCondition";

test.each([
  ["9.7.4-2", "2026-11-21", "True", "AsExpected", "MySQL 9.7 is supported until 2034-04-21."],
  [
    "8.4",
    "2032-01-01",
    "False",
    "VersionEnding",
    "MySQL 8.4 reaches end of life on 2032-04-30. Upgrade to 9.7.",
  ],
  [
    "8.0.46",
    "2026-11-21",
    "False",
    "VersionEnded",
    "MySQL 8.0 reached end of life on 2026-04-30 and no longer receives security fixes. Upgrade to 8.4.",
  ],
  [
    "9.7",
    "2040-01-01",
    "False",
    "VersionEnded",
    "MySQL 9.7 reached end of life on 2034-04-21 and no longer receives security fixes.",
  ],
  ["9.8.0", "2040-01-01", "True", "AsExpected", "No end-of-life date is known for MySQL 9.8.0."],
])("for MySQL %s on %s, Supported is %s with reason %s", (version, day, ...expected) => {
  const { type, status, reason, message } = evaluateVersionSupport(version, new Date(day));
  expect([type, status, reason, message]).toEqual(["Supported", ...expected]);
});
