import { expect, test } from "vitest";
import { toBareOptionName, canonicaliseOptionName, findMysqlOptionInfo } from "./options";
import { MYSQL_SERIES } from "./series";

test.each([
  ["max_connections", { isDynamic: true, type: "int" }],
  ["max-connections", { isDynamic: true, type: "int" }],
  ["loose_innodb_page_cleaners", { isDynamic: false, type: "int" }],
  ["lower_case_table_names", { isDynamic: false, type: "int" }],
  ["general_log", { isDynamic: true, type: "bool" }],
  ["sql_mode", { isDynamic: true, type: "set" }],
  ["clone_buffer_size", { isDynamic: true, type: "int" }],
  ["innodb_log_file_size", undefined],
  ["max_connection", undefined],
])("describes option %s as %j", (key, info) => {
  if (info === undefined) expect(findMysqlOptionInfo(key, "9.7")).toBeUndefined();
  else expect(findMysqlOptionInfo(key, "9.7")).toMatchObject(info);
});

/** Each series uses its own list, whether the version comes from a spec or from a server. */
test.each<[string, readonly string[]]>([
  ["innodb_log_file_size", ["8.0", "8.4"]],
  ["default_authentication_plugin", ["8.0"]],
  ["mysql_native_password", ["8.4"]],
  ["restrict_fk_on_non_standard_key", ["8.4", "9.7"]],
  ["container_aware", ["9.7"]],
  ["max_connections", ["8.0", "8.4", "9.7"]],
])("option %s exists in series %j", (key, series) => {
  expect(MYSQL_SERIES.map(({ name }) => name).filter((name) => findMysqlOptionInfo(key, name))).toEqual(
    series,
  );
  expect(findMysqlOptionInfo(key, "8.0.46-log") !== undefined).toBe(series.includes("8.0"));
  expect(findMysqlOptionInfo(key)).toBeDefined();
});

test("an option's allowed values can differ between series", () => {
  const getAllowedValues = (version: string) =>
    findMysqlOptionInfo("terminology_use_previous", version)?.allowedValues;
  expect(getAllowedValues("8.0")).toEqual(["NONE", "BEFORE_8_0_26"]);
  expect(getAllowedValues("9.7")).toEqual(["NONE", "BEFORE_8_0_26", "BEFORE_8_2_0"]);
});

test("reports an option's range or allowed values", () => {
  expect(findMysqlOptionInfo("max_connections")?.range).toEqual({ min: "1", max: "100000" });
  expect(findMysqlOptionInfo("binlog_row_image")?.allowedValues).toEqual(["MINIMAL", "NOBLOB", "FULL"]);
});

test("canonicalises option names with and without the loose_ prefix", () => {
  expect([canonicaliseOptionName("Loose-Offline-Mode"), toBareOptionName("Loose-Offline-Mode")]).toEqual([
    "loose_offline_mode",
    "offline_mode",
  ]);
});
