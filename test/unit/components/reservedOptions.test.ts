/** Admission must reject every option that the agent would overwrite. */
import { expect, test } from "vitest";
import { renderMyCnf } from "../../../agent/mysqld/config/config";
import { buildSetGlobalSql } from "../../../agent/mysqld/sql";
import { isDynamicOption } from "../../../api/plan/effectiveOptions";
import { MYSQL_OPTION_NAMES } from "../../../api/mysql/options";
import { isReservedOption } from "../../../api/mysql/reservedOptions";
import { SAMPLE_MYSQL_CONFIG_INPUT } from "../../samples/config";

test("every option that the agent enforces in my.cnf is reserved (I1, I5)", () => {
  const [, ours = ""] = renderMyCnf("", SAMPLE_MYSQL_CONFIG_INPUT).split("# --- Porpoise's");
  const names = [...ours.matchAll(/^(\w+)=/gm)].map(([, name = ""]) => name);
  expect(names).toEqual(expect.arrayContaining(["sync_binlog", "plugin_load_add", "ssl_key"]));
  expect(names.filter((name) => !isReservedOption(name))).toEqual([]);
});

test("the agents apply every option that the plan announces as online", () => {
  const online = MYSQL_OPTION_NAMES.filter((name) => isDynamicOption(name) && !isReservedOption(name));
  expect(online).toContain("session_track_gtids");
  expect(online.filter((name) => buildSetGlobalSql({ [name]: "1" }).length === 0)).toEqual([]);
});
