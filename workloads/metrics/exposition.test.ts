import { expect, test } from "vitest";
import { findMetricAlias, addMetricAliases } from "./aliases";
import { parseMetricFamilies, mergeMetricFamilies, formatMetricFamilies } from "./exposition";

const one = `# HELP mysql_up Whether it is up.
# TYPE mysql_up gauge
mysql_up 1
# TYPE took_seconds histogram
took_seconds_bucket{le="+Inf"} 2
took_seconds_sum 3
`;

test("merges responses into one family per metric and labels each sample with its instance", () => {
  const parseFor = (instance: string) => parseMetricFamilies(one, { cluster: "shop", instance });
  expect(formatMetricFamilies(mergeMetricFamilies([parseFor("shop-0"), parseFor('a"\\')])))
    .toBe(`# HELP mysql_up Whether it is up.
# TYPE mysql_up gauge
mysql_up{cluster="shop",instance="shop-0"} 1
mysql_up{cluster="shop",instance="a\\"\\\\"} 1
# TYPE took_seconds histogram
took_seconds_bucket{cluster="shop",instance="shop-0",le="+Inf"} 2
took_seconds_sum{cluster="shop",instance="shop-0"} 3
took_seconds_bucket{cluster="shop",instance="a\\"\\\\",le="+Inf"} 2
took_seconds_sum{cluster="shop",instance="a\\"\\\\"} 3
`);
});

test.each([
  ["mysql_slave_status_replica_io_running", "mysql_slave_status_slave_io_running"],
  ["mysql_slave_status_slave_sql_running", "mysql_slave_status_replica_sql_running"],
  ["mysql_slave_status_seconds_behind_source", "mysql_slave_status_seconds_behind_master"],
  ["mysql_slave_status_read_source_log_pos", "mysql_slave_status_read_master_log_pos"],
  ["mysql_global_status_rpl_semi_sync_source_clients", "mysql_global_status_rpl_semi_sync_master_clients"],
  ["mysql_global_variables_log_replica_updates", "mysql_global_variables_log_slave_updates"],
  ["mysql_info_schema_processlist_threads", "mysql_info_schema_threads"],
  ["mysql_slave_status_replicate_ignore_server_ids", undefined],
  ["mysql_global_status_queries", undefined],
  ["mysql_perf_schema_source", undefined],
])("the alias of %s is %s", (name, other) => expect(findMetricAlias(name)).toBe(other));

test("adds an alias only if the server does not already report both names", () => {
  const both = `mysql_slave_status_last_io_errno 0
mysql_slave_status_replica_io_running{channel_name=""} 1
`;
  const text = formatMetricFamilies(addMetricAliases(parseMetricFamilies(both)));
  expect(text).toContain('\nmysql_slave_status_slave_io_running{channel_name=""} 1\n');
  expect(formatMetricFamilies(addMetricAliases(parseMetricFamilies(text)))).toBe(text);
});
