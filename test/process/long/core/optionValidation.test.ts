/** Admission must accept the same my.cnf values as a real mysqld. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findMysqlOptionInfo, listMysqlOptionNames } from "../../../../api/mysql/options";
import { buildShopCluster } from "../../../samples/webhookCluster";
import { SUPERSEDED_MYSQL_OPTIONS, validateMysqlConfig } from "../../../../webhooks/mysqlcluster/config";
import { isReservedOption } from "../../../../api/mysql/reservedOptions";
import {
  prepareMysqlPackage,
  TESTED_MYSQL_SERIES,
  type MysqlPackage,
} from "../../../kit/process/mysqlPackage";
import {
  buildValidationCommand,
  renderTrialOptions,
} from "../../../../capabilities/core/restarts/preflight/trialPod";

let mysqld: MysqlPackage;
let directory: string;
beforeAll(() => {
  mysqld = prepareMysqlPackage();
  directory = mkdtempSync(join(tmpdir(), "options-"));
}, 120_000);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Matches mysqld's output for a value that it rejects or silently adjusts. */
const INVALID_VALUE_OUTPUT =
  /adjusted to|was not recognized|Error while setting|Unknown suffix|Invalid decimal|unknown variable/;

function run(...options: string[]): {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
} {
  const config = Object.entries(mysqld.config).map(([name, value]) => `--${name}=${value}`);
  const frame = [
    "--no-defaults",
    ...config,
    "--user=root",
    `--datadir=${directory}`,
    "--secure-file-priv=NULL",
  ];
  return spawnSync(mysqld.command, [...frame, ...options], { encoding: "utf8", timeout: 60_000 });
}

const isAcceptedByServer = (name: string, value: string): boolean => {
  const { status, stdout, stderr } = run(
    "--validate-config",
    "--log-error-verbosity=2",
    `--${name}=${value}`,
  );
  return status === 0 && !INVALID_VALUE_OUTPUT.test(`${stdout}${stderr}`);
};
const isAcceptedByAdmission = (name: string, value: string): boolean =>
  validateMysqlConfig({
    next: buildShopCluster({ version: TESTED_MYSQL_SERIES, config: { [name]: value } }),
    facts: {},
  }).length === 0;

test.each<[string, string]>([
  ["max_connections", "800"],
  ["max_connections", "0"],
  ["max_connections", "100001"],
  ["max_connections", "many"],
  ["max_connections", "1K"],
  ["max_connections", "1000K"],
  ["max_connections", "ON"],
  ["max_connections", "5.5"],
  ["sort_buffer_size", "2M"],
  ["sort_buffer_size", "1"],
  ["tmp_table_size", "1E"],
  ["tmp_table_size", "1e"],
  ["tmp_table_size", "1Z"],
  ["long_query_time", "0.5"],
  ["long_query_time", "soon"],
  ["long_query_time", "-1"],
  ["innodb_max_dirty_pages_pct", "99.5"],
  ["innodb_max_dirty_pages_pct", "101"],
  ["slow_query_log", "true"],
  ["slow_query_log", "OFF"],
  ["slow_query_log", "maybe"],
  ["slow_query_log", "2"],
  ["binlog_row_image", "minimal"],
  ["binlog_row_image", "1"],
  ["binlog_row_image", "9"],
  ["binlog_row_image", "some"],
  ["transaction_isolation", "READ-COMMITTED"],
  ["transaction_isolation", "NONE"],
  ["sql_mode", ""],
  ["sql_mode", "ANSI,STRICT_TRANS_TABLES"],
  ["sql_mode", "STRICT"],
  ["innodb_autoinc_lock_mode", "2"],
  ["innodb_autoinc_lock_mode", "3"],
  ["thread_handling", "one-thread-per-connection"],
  ["thread_handling", "pool"],
  ["max_conections", "5"],
])("admission and mysqld agree on %s = %s", (name, value) => {
  expect([name, value, isAcceptedByAdmission(name, value)]).toEqual([
    name,
    value,
    isAcceptedByServer(name, value),
  ]);
});

test("admission accepts every MySQL default value", () => {
  const { stdout } = run("--verbose", "--help");
  const table = stdout.split(/^-{20,} -+$/m)[1] ?? "";
  const defaults = [...table.matchAll(/^([a-z][a-z0-9-]*) +(\S.*)$/gm)].map(
    ([, option = "", value = ""]) => ({ option: option.replaceAll("-", "_"), value: value.trim() }),
  );
  const checked = defaults.filter(
    ({ option, value }) =>
      findMysqlOptionInfo(option, TESTED_MYSQL_SERIES) !== undefined &&
      !isReservedOption(option) &&
      value !== "(No default value)",
  );
  const refused = checked.filter(
    ({ option, value }) =>
      !SUPERSEDED_MYSQL_OPTIONS.includes(option) && !isAcceptedByAdmission(option, value),
  );
  // The default buffer pool exceeds the sample cluster's memory, and a pod's /tmp is not for MySQL's files.
  expect(
    refused.filter(({ option }) => option !== "innodb_buffer_pool_size" && !option.endsWith("tmpdir")),
  ).toEqual([]);
  expect(checked.length).toBeGreaterThan(listMysqlOptionNames(TESTED_MYSQL_SERIES).length / 2);
});

test.each<[Record<string, string>, number]>([
  [{}, 0],
  [{ innodb_buffer_pool_size: "200G", innodb_flush_method: '"fsync"', tmpdir: "/missing" }, 0],
  [{ clone_max_concurrency: "4", "validate_password.length": "9" }, 0],
  [{ thread_handling: "typo" }, 1],
  [{ back_log: "lots" }, 1],
  [{ innodb_flush_method: "typo" }, 1],
])("the trial pod's validation of %j exits with %i", (options, exitCode) => {
  const file = join(directory, "trial-options");
  writeFileSync(file, renderTrialOptions(options));
  const config = Object.entries(mysqld.config).map(([name, value]) => `--${name}=${value}`);
  const [command, ...words] = buildValidationCommand(mysqld.command, file);
  const { status, stdout } = spawnSync(command, [...words, ...config], { encoding: "utf8", timeout: 60_000 });
  expect([status, stdout.includes("[ERROR]")], stdout).toEqual([exitCode, exitCode === 1]);
});
