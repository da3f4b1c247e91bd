import { expect, test } from "vitest";
import { selectMysqlSeriesOptions } from "./seriesOptions";

test.each<[string, string, Readonly<Record<string, string>>]>([
  ["8.0.33", "", { binlog_transaction_dependency_tracking: "WRITESET" }],
  ["8.0.46-log", "[mysqld]\nbinlog-transaction-dependency-tracking = COMMIT_ORDER", {}],
  ["8.4.2", "", {}],
  ["9.7.4-2", "", {}],
])("MySQL %s with my.cnf %j gets the series options %j", (version, config, expected) =>
  expect(selectMysqlSeriesOptions(version, config)).toEqual(expected),
);
