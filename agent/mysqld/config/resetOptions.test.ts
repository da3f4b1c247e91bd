import { expect, test } from "vitest";
import { buildSetGlobalSql } from "../sql";
import { selectOptionsToReset } from "./resetOptions";

const set = (...names: string[]) => names.map((name) => ({ name, source: "DYNAMIC" }));
const started = (...names: string[]) => names.map((name) => ({ name, source: "EXPLICIT" }));

test.each([
  {
    name: "resets an option that was set at run time",
    told: set("wait_timeout"),
    back: ["SET GLOBAL wait_timeout=DEFAULT"],
  },
  {
    name: "resets an option that was set at startup",
    told: started("wait_timeout"),
    config: "[mysqld]\nwait-timeout = 60\n",
    back: ["SET GLOBAL wait_timeout=DEFAULT"],
  },
  {
    name: "keeps Porpoise's own options from my.cnf",
    told: started("max_binlog_size", "sql_mode", "replica_parallel_workers"),
    back: [],
  },
  {
    name: "keeps an option that is still desired",
    told: set("wait_timeout"),
    wanted: { wait_timeout: "7" },
    back: [],
  },
  {
    name: "keeps an option that is desired under its alias",
    told: set("slave_parallel_workers", "replica_parallel_workers"),
    wanted: { slave_parallel_workers: "7" },
    back: [],
  },
  {
    name: "uses Porpoise's default where there is one",
    told: set("sql_mode", "replica_parallel_workers"),
    back: [expect.stringMatching(/^SET GLOBAL sql_mode='ONLY_FULL/), "SET GLOBAL replica_parallel_workers=4"],
  },
  {
    name: "uses an explicit value where DEFAULT would be the startup value",
    told: set("lc_messages"),
    back: ["SET GLOBAL lc_messages='en_US'"],
  },
  {
    name: "keeps the collation of a desired character set",
    told: set("character_set_server", "collation_server"),
    wanted: { character_set_server: "latin1" },
    back: [],
  },
  {
    name: "keeps an option with the loose_ prefix",
    told: started("wait_timeout"),
    config: "loose_wait_timeout=5",
    back: [],
  },
  {
    name: "ignores reserved, clone and event scheduler options, and variables that are not options",
    told: set(
      "super_read_only",
      "sync_binlog",
      "clone_valid_donor_list",
      "event_scheduler",
      "foreign_key_checks",
    ),
    back: [],
  },
])("resetting removed options $name", ({ told, wanted = {}, config = "", back }) => {
  expect(buildSetGlobalSql(selectOptionsToReset(told, { wanted, started: config }))).toEqual(back);
});
