import { expect, test } from "vitest";
import { listOptionsNeedingRestart } from "../plan/effectiveOptions";
import { MYSQL_OPTION_NAMES } from "./options";
import { isIgnoredLegacyOption, isReservedOption, describeReservedOption } from "./reservedOptions";

/** The options that MySQL lists under both their former and their current name. */
const ALIASES = MYSQL_OPTION_NAMES.flatMap((former) => {
  const name = former.replaceAll("slave", "replica").replaceAll("master", "source");
  return name !== former && MYSQL_OPTION_NAMES.includes(name) ? [{ former, name }] : [];
});

test("a reserved option is also reserved under its former name", () => {
  expect(ALIASES).toContainEqual({ former: "slave_net_timeout", name: "replica_net_timeout" });
  expect(ALIASES.length).toBeGreaterThan(20);
  expect(ALIASES.filter(({ former, name }) => isReservedOption(former) !== isReservedOption(name))).toEqual(
    [],
  );
});

test.each([
  ["init_replica", /each replica would run it with all privileges/],
  ["init-slave", /each replica would run it with all privileges/],
  ["loose_replica_exec_mode", /must not skip rows that differ/],
  ["slave_exec_mode", /must not skip rows that differ/],
  ["slave_net_timeout", /in this release: replicas use it to detect an unresponsive primary/],
])("%s is reserved, and is ignored in an existing spec", (name, reason) => {
  expect(describeReservedOption(name)).toMatch(reason);
  expect(isIgnoredLegacyOption(name)).toBe(true);
});

test("removing an ignored option needs no restart", () => {
  expect(isIgnoredLegacyOption("sync_binlog")).toBe(false);
  expect(isIgnoredLegacyOption("max_connections")).toBe(false);
  const started = {
    init_replica: "SET sql_mode=''",
    slave_exec_mode: "IDEMPOTENT",
    innodb_page_cleaners: "2",
  };
  expect(listOptionsNeedingRestart(started, {})).toEqual(["innodb_page_cleaners"]);
});
