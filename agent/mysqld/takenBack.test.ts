import { expect, test } from "vitest";
import { setGlobals } from "./sql";
import { unasked } from "./takenBack";

const set = (...names: string[]) => names.map((name) => ({ name, source: "DYNAMIC" }));
const started = (...names: string[]) => names.map((name) => ({ name, source: "EXPLICIT" }));

test.each([
  { name: "set while it ran", told: set("wait_timeout"), back: ["SET GLOBAL wait_timeout=DEFAULT"] },
  {
    name: "from its start",
    told: started("wait_timeout"),
    config: "[mysqld]\nwait-timeout = 60\n",
    back: ["SET GLOBAL wait_timeout=DEFAULT"],
  },
  {
    name: "Porpoise's own in my.cnf",
    told: started("max_binlog_size", "sql_mode", "replica_parallel_workers"),
    back: [],
  },
  { name: "asked for", told: set("wait_timeout"), wanted: { wait_timeout: "7" }, back: [] },
  {
    name: "asked for by its other name",
    told: set("slave_parallel_workers", "replica_parallel_workers"),
    wanted: { slave_parallel_workers: "7" },
    back: [],
  },
  {
    name: "one that has a default of Porpoise's",
    told: set("sql_mode", "replica_parallel_workers"),
    back: [expect.stringMatching(/^SET GLOBAL sql_mode='ONLY_FULL/), "SET GLOBAL replica_parallel_workers=4"],
  },
  {
    name: "DEFAULT would be the start's",
    told: set("lc_messages"),
    back: ["SET GLOBAL lc_messages='en_US'"],
  },
  {
    name: "a collation of a character set that stays",
    told: set("character_set_server", "collation_server"),
    wanted: { character_set_server: "latin1" },
    back: [],
  },
  { name: "behind loose_", told: started("wait_timeout"), config: "loose_wait_timeout=5", back: [] },
  {
    name: "of the protocol, of a clone, of the event scheduler, and what is no option",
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
  expect(setGlobals(unasked(told, { wanted, started: config }))).toEqual(back);
});
