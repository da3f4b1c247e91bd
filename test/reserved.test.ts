/** Admission must reject every option that the agent would overwrite. */
import { expect, test } from "vitest";
import { renderConfig } from "../agent/mysqld/config";
import { setGlobals } from "../agent/mysqld/sql";
import { isDynamic } from "../api/plan/effectiveOptions";
import { OPTION_NAMES } from "../api/mysql/options";
import { isReserved } from "../api/mysql/reserved";
import { configInput } from "./samples/config";

test("every option that the agent enforces in my.cnf is reserved (I1, I5)", () => {
  const [, ours = ""] = renderConfig("", configInput).split("# --- Porpoise's");
  const names = [...ours.matchAll(/^(\w+)=/gm)].map(([, name = ""]) => name);
  expect(names).toEqual(expect.arrayContaining(["sync_binlog", "plugin_load_add", "ssl_key"]));
  expect(names.filter((name) => !isReserved(name))).toEqual([]);
});

test("the agents apply every option that the plan announces as online", () => {
  const online = OPTION_NAMES.filter((name) => isDynamic(name) && !isReserved(name));
  expect(online).toContain("session_track_gtids");
  expect(online.filter((name) => setGlobals({ [name]: "1" }).length === 0)).toEqual([]);
});
