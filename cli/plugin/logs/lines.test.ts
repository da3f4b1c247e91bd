import { expect, test } from "vitest";
import { LOG_COMPONENTS, matchesLogComponent, parsePodLogLine } from "./lines";

test.each([
  ["mysqld | ready for connections", "mysql"],
  ['{"log":"error","msg":"ready for connections"}', "mysql"],
  ['agent | {"level":"info"}', "agent"],
  ['{"log":"agent","level":"info"}', "agent"],
  ['{"log":"supervisor","msg":"mysqld started"}', "agent"],
  ['{"log":"slow","seconds":2}', "slow"],
  ['slow | {"log":"slow","seconds":2}', "slow"],
  ['agent | {"log":"slow","seconds":2}', "slow"],
  ['{"log":"general"}', "general"],
  ['audit | {"log":"audit"}', "audit"],
])("%s belongs to --component=%s", (text, component) => {
  const line = parsePodLogLine("shop-0", `2026-11-21T09:41:07Z ${text}`);
  expect(LOG_COMPONENTS.filter((candidate) => matchesLogComponent(line, candidate))).toEqual([
    component,
    "all",
  ]);
});
