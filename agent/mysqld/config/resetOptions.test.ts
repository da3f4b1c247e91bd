import { expect, test } from "vitest";
import { buildSetGlobalSql } from "../sql";
import { selectOptionsToReset } from "./resetOptions";

const set = (...names: string[]) => names.map((name) => ({ name, source: "DYNAMIC" }));
const started = (...names: string[]) => names.map((name) => ({ name, source: "EXPLICIT" }));

test.each([
  {
    name: "resets an option that was set at run time",
    applied: set("wait_timeout"),
    sql: ["SET GLOBAL wait_timeout=DEFAULT"],
  },
  {
    name: "resets an option that was set at startup",
    applied: started("wait_timeout"),
    config: "[mysqld]\nwait-timeout = 60\n",
    sql: ["SET GLOBAL wait_timeout=DEFAULT"],
  },
  {
    name: "keeps Porpoise's own options from my.cnf",
    applied: started("max_binlog_size", "sql_mode", "replica_parallel_workers"),
    sql: [],
  },
  {
    name: "keeps an option that is still desired",
    applied: set("wait_timeout"),
    wanted: { wait_timeout: "7" },
    sql: [],
  },
  {
    name: "keeps an option that is desired under its alias",
    applied: set("slave_parallel_workers", "replica_parallel_workers"),
    wanted: { slave_parallel_workers: "7" },
    sql: [],
  },
  {
    name: "uses Porpoise's default where there is one",
    applied: set("sql_mode", "replica_parallel_workers"),
    sql: [expect.stringMatching(/^SET GLOBAL sql_mode='ONLY_FULL/), "SET GLOBAL replica_parallel_workers=4"],
  },
  {
    name: "uses an explicit value where DEFAULT would be the startup value",
    applied: set("lc_messages"),
    sql: ["SET GLOBAL lc_messages='en_US'"],
  },
  {
    name: "keeps the collation of a desired character set",
    applied: set("character_set_server", "collation_server"),
    wanted: { character_set_server: "latin1" },
    sql: [],
  },
  {
    name: "keeps an option with the loose_ prefix",
    applied: started("wait_timeout"),
    config: "loose_wait_timeout=5",
    sql: [],
  },
  {
    name: "ignores reserved, clone and event scheduler options, and variables that are not options",
    applied: set(
      "super_read_only",
      "sync_binlog",
      "clone_valid_donor_list",
      "event_scheduler",
      "foreign_key_checks",
    ),
    sql: [],
  },
])("resetting removed options $name", ({ applied, wanted: desiredOptions = {}, config = "", sql }) => {
  expect(buildSetGlobalSql(selectOptionsToReset(applied, { desiredOptions, startupConfig: config }))).toEqual(
    sql,
  );
});
