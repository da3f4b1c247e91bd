import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { validateMonitoring } from "./monitoring";
import { runRule } from "../../test/samples/webhookCluster";

type Exporter = NonNullable<MySQLClusterSpec["monitoring"]>["exporter"];

test.each<[string, Exporter, string[]]>([
  ["accepts the default exporter", {}, []],
  [
    "accepts a known collector and a custom argument",
    { collectors: ["info_schema.tables"], args: ["--log.level=debug"] },
    [],
  ],
  [
    "rejects a misspelt collector",
    { collectors: ["info_schema.table"] },
    [
      "spec.monitoring.exporter.collectors: unknown to mysqld_exporter; got info_schema.table. Use info_schema.tables.",
    ],
  ],
  [
    "accepts an unknown collector with a custom image",
    { collectors: ["custom_query"], image: "corp/exporter:1" },
    [],
  ],
  [
    "rejects a reserved exporter argument",
    { args: ["--web.listen-address=:80"] },
    ["spec.monitoring.exporter.args: is managed by Porpoise; got --web.listen-address=:80. Remove it."],
  ],
])("%s", (_, exporter, expected) =>
  expect(runRule(validateMonitoring, { monitoring: { exporter } })).toEqual(expected),
);
