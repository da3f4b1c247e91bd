import { expect, test } from "vitest";
import { SAMPLE_MYSQL_CONFIG_INPUT } from "../../../test/samples/config";
import { renderMyCnf, extractUserConfig } from "./config";

const rendered = (text: string, more = {}) =>
  extractUserConfig(renderMyCnf(text, { ...SAMPLE_MYSQL_CONFIG_INPUT, ...more }));

test.each([
  "init_file=/etc/porpoise/config/more.sql",
  "  Loose-Init-File = /x",
  "plugin_dir=/x",
  "early-plugin-load=x.so",
  "skip-grant-tables",
  "skip_grant_tables # a=b",
  "\vskip_grant_tables",
  "skip_grant_tables\0x=1",
  "loose-enable-skip-grant-tables\r",
  "!include /etc/porpoise/config/more.cnf",
  "\t!includedir /etc/porpoise/config",
])("drops %j from the ConfigMap's my.cnf", (line) => {
  expect(rendered(`[mysqld]\n${line}\nwait_timeout = 5`)).toBe("[mysqld]\nwait_timeout = 5");
});

test("keeps everything that the controller writes", () => {
  const text =
    "# A comment\n[mysqld]\nadmin_port = 33062\n\nloose_validate_password.length = 9\nsql_mode = \ninit_connect = SET @a='!include'";
  expect(rendered(text)).toBe(text);
});

test("accepts the location of MySQL outside a pod, but no other reserved option", () => {
  expect(rendered("plugin_dir=/x\ninit_file=/y", { isOutsidePod: true })).toBe("plugin_dir=/x");
});
