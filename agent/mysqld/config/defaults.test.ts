/** Tests the pure functions that keep ordinary MySQL options from disrupting the agent. */
import { expect, test } from "vitest";
import { SAMPLE_MYSQL_CONFIG_INPUT } from "../../../test/samples/config";
import { summariseStartFailure } from "../../../api/wire/startFailure";
import { renderMyCnf, enforceMinimumThreadStack, extractUserConfig } from "./config";
import { SET_SESSION_OPTIONS_SQL } from "../connections/connect";
import {
  describeConnectionExhaustion,
  buildConnectionExhaustionQuery,
} from "../clients/connectionExhaustion";
import { buildPolicyExemptionSql, buildNonExemptAccountsQuery } from "../credentials/accountPolicies";
import { computeConnectionLimits } from "../connections/ownConnections";
import { buildKillProcedures } from "../../accounts/system/killProcedures";
import { listChangedMysqlOptions } from "./lastGoodOptions";
import { listAgentAccounts } from "../sql";
import { buildTimeZoneStatements } from "../../../api/mysql/timeZones";
import { getMyCnfOption } from "./userOption";

test("an agent session sets the variables that it relies on, without changing globals", () => {
  expect(SET_SESSION_OPTIONS_SQL).toMatch(/^SET SESSION sql_mode='', autocommit=1, /);
  expect(SET_SESSION_OPTIONS_SQL).toContain(", wait_timeout=31536000,");
  expect(SET_SESSION_OPTIONS_SQL).not.toContain("GLOBAL");
});

test.each([
  { requested: {}, expected: {} },
  { requested: { max_connections: "40" }, expected: { max_connections: "88", max_user_connections: "40" } },
  {
    requested: { max_connections: "40", max_user_connections: "0" },
    expected: { max_connections: "88", max_user_connections: "40" },
  },
  { requested: { max_connections: "40", max_user_connections: "7" }, expected: { max_connections: "88" } },
  {
    requested: { max_connections: "100000" },
    expected: { max_connections: "100000", max_user_connections: "100000" },
  },
  { requested: { max_connections: "many" }, expected: {} },
])("computes mysqld's connection limits for the requested $asked", ({ requested, expected }) => {
  expect(computeConnectionLimits(requested)).toEqual(expected);
});

test.each([
  [undefined, {}],
  ["128K", { thread_stack: "196608" }],
  ["131072", { thread_stack: "196608" }],
  ["192K", {}],
  ["1M", {}],
  ["much", {}],
])("a thread_stack of %s is raised only if it is too small for CLONE", (asked, gets) => {
  expect(enforceMinimumThreadStack(asked)).toEqual(gets);
  expect(
    renderMyCnf(asked === undefined ? "" : `thread-stack=${asked}`, SAMPLE_MYSQL_CONFIG_INPUT),
  ).toContain(
    ["[mysqld]", ...Object.entries(gets).map((each) => each.join("=")), "", "# --- Porpoise's"].join("\n"),
  );
});

test("reads the last value of a my.cnf option, in any spelling and without quotes", () => {
  const text = "[mysqld]\ndefault-time-zone='Europe/Berlin'\nloose_sql_mode=A=B\nmax_connections = 4\n";
  expect(getMyCnfOption(text, "default_time_zone")).toBe("Europe/Berlin");
  expect(getMyCnfOption(text, "sql_mode")).toBe("A=B");
  expect(getMyCnfOption(`${text}max_connections=5\n`, "max_connections")).toBe("5");
  expect(getMyCnfOption(text, "autocommit")).toBeUndefined();
});

test("extracts the user's part of my.cnf, also from a file written by an earlier release", () => {
  const user = "[mysqld]\nautocommit=0";
  expect(extractUserConfig(renderMyCnf(`${user}\n`, SAMPLE_MYSQL_CONFIG_INPUT))).toBe(user);
  const former = `[mysqld]\n\n# --- the user's\n[mysqld]\n${user}\n\n# --- Porpoise's: last\n[mysqld]\nport=1\n`;
  expect(extractUserConfig(former)).toBe(user);
});

test("lists only the options that differ between two my.cnf texts", () => {
  const before = "[mysqld]\nmax-connections=4\na=1\n";
  expect(listChangedMysqlOptions(before, "[mysqld]\nmax_connections=4\n\nb=2\n")).toEqual(["a", "b"]);
});

test("finds the agent accounts that are subject to password policies and exempts them", () => {
  const own = listAgentAccounts({ system: { username: "porpoise", password: "p" } });
  expect(buildNonExemptAccountsQuery(own)).toContain(
    "WHERE (user, host) IN (('porpoise', 'localhost'), ('porpoise_repl', '%')) AND (account_locked = 'Y' OR ",
  );
  expect(buildPolicyExemptionSql(own, [{ user: "o'r", host: "%" }])).toMatch(
    /^ALTER USER 'o\\'r'@'%' WITH .* PASSWORD EXPIRE NEVER /,
  );
});

test("root's kill procedures cannot kill the agent's connections", () => {
  const [connection, statement] = buildKillProcedures(["porpoise"]);
  expect(connection?.statements[1]).toMatch(
    /^CREATE PROCEDURE porpoise\.kill_connection\(.*'porpoise', 'system user'.*KILL CONNECTION connection_id; END$/,
  );
  expect(statement?.statements[1]).toContain("KILL QUERY connection_id");
});

test("reports which accounts have reached their connection limit", () => {
  expect(buildConnectionExhaustionQuery(["a'b"])).toContain(
    "NOT IN ('a\\'b', 'system user', 'event_scheduler', ",
  );
  expect(describeConnectionExhaustion([])).toBeUndefined();
  expect(
    describeConnectionExhaustion([
      { who: "app", used: 40 },
      { who: "", used: "64" },
    ]),
  ).toBe(
    "the connection limit has been reached (40 in use by user app, 64 in use in total), so new connections are rejected",
  );
});

test("reports mysqld's first error as the cause of a failed start, not its consequences", () => {
  const line = (text: string): string => `2026-12-21T14:07:16.7Z 0 [ERROR] [MY-000067] [Server] ${text}`;
  expect(summariseStartFailure([line("unknown variable 'x=1'."), line("Aborting")])).toBe(
    "unknown variable 'x=1'.",
  );
  expect(summariseStartFailure([line("Aborting")])).toBe("Aborting");
  expect(
    summariseStartFailure([line("Cannot open '/data/mysql/ib_buffer_pool' for reading: No such file")]),
  ).toBeUndefined();
  expect(summariseStartFailure([])).toBeUndefined();
});

// ---------------------------------------------------------------- time zones

const parseInsertedRows = (table: string): string[][] =>
  buildTimeZoneStatements()
    .filter((sql) => sql.startsWith(`INSERT INTO mysql.${table} `))
    .flatMap((sql) => [...(sql.split(" VALUES ")[1] ?? "").matchAll(/\(([^)]*)\)/g)])
    .map(([, row = ""]) => row.split(","));

/** Looks up an offset as MySQL does: by the last earlier transition, or else the zone's first type. */
function offsetAt(zone: string, iso: string): number {
  const id = parseInsertedRows("time_zone_name").find(([name]) => name === `'${zone}'`)?.[1];
  const seconds = Date.parse(iso) / 1_000;
  const [last] = parseInsertedRows("time_zone_transition")
    .filter(([of, at]) => of === id && Number(at) <= seconds)
    .slice(-1);
  const type = last?.[2] ?? "0";
  return Number(
    parseInsertedRows("time_zone_transition_type").find(([of, one]) => of === id && one === type)?.[2],
  );
}

test.each([
  ["Europe/Berlin", "2026-07-01T00:00Z", 7_200],
  ["Europe/Berlin", "2026-03-29T00:59:59Z", 3_600],
  ["Europe/Berlin", "2026-03-29T01:00Z", 7_200],
  ["Europe/Berlin", "1971-07-01T00:00Z", 3_600],
  ["US/Pacific", "2026-12-01T00:00Z", -28_800],
  ["Asia/Kolkata", "2026-12-01T00:00Z", 19_800],
  ["UTC", "2026-12-01T00:00Z", 0],
])("%s at %s is %d s from UTC", (zone, at, offset) => {
  expect(offsetAt(zone, at)).toBe(offset);
});

test("the time zone statements fit in an init file and within MySQL's limits per zone", () => {
  const statements = buildTimeZoneStatements();
  expect(Math.max(...statements.map(({ length }) => length))).toBeLessThan(44_000);
  expect(statements.join("")).not.toMatch(/[\n;]/);
  const maxRowsPerZone = (table: string): number => {
    const counts = new Map<string, number>();
    for (const [id = ""] of parseInsertedRows(table)) counts.set(id, (counts.get(id) ?? 0) + 1);
    return Math.max(...counts.values());
  };
  expect([
    maxRowsPerZone("time_zone_transition") <= 370,
    maxRowsPerZone("time_zone_transition_type") <= 20,
  ]).toEqual([true, true]);
  expect(parseInsertedRows("time_zone_transition_type").every((row) => (row[4] ?? "").length <= 10)).toBe(
    true,
  );
});
