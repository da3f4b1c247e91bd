/**
 * The slow and general logs of a real mysqld are printed without values or agent statements, and are rotated.
 */
import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection, ConnectionOptions } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { QueryLogLine } from "../../../../agent/diagnostics/logs/logLine";
import { QueryLogWatcher } from "../../../../agent/diagnostics/logs/watch";
import { silentLog } from "../../../../agent/runtime/log";
import type { LogOutputSettings } from "../../../../api/wire/intent";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm } from "../../../kit/lab/firstTerm";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { openConnection } from "../../../kit/process/query";
import { runAndClose } from "../../../kit/loopback/sessions";

let lab: MysqldLab;
let a: LabMember;
let watch: QueryLogWatcher;
let desired: LogOutputSettings = {};
const printed: QueryLogLine[] = [];
const folder = mkdtempSync(join(tmpdir(), "logs-"));

beforeAll(async () => {
  lab = await MysqldLab.open();
  a = await lab.memberWithData(1, { graceMs: 600_000, limits: { readOnlyTimeoutMs: 20_000 } });
  await startFirstTerm(a, [await lab.memberWithData(2)]);
  watch = new QueryLogWatcher(
    {
      getSettings: () => desired,
      mysqld: a.mysql.diagnosticsSession,
      persistentSession: a.mysql.persistentSession,
      listOwnUsers: () => a.mysql.listOwnUsers(),
      isExcludedLogin: (thread, user) => a.mysql.isExcludedLogin(thread, user),
      print: (line) => void printed.push(line),
      labels: { cluster: "shop", instance: "shop-0" },
      positionsFile: join(folder, "logs.json"),
      log: silentLog,
    },
    { intervalMs: 50, locateIntervalMs: 0, maxFileBytes: 20_000, maxEntries: 100 },
  );
}, 300_000);
afterAll(async () => {
  rmSync(folder, { recursive: true, force: true });
  await lab.close();
});

const run = async (...statements: string[]): Promise<void> =>
  runAndClose(await a.connect(LAB_SECRETS.root, true), statements);

async function waitForLogLine(
  description: string,
  matches: (line: QueryLogLine) => boolean,
): Promise<QueryLogLine> {
  await waitUntil(description, async () => {
    await watch.poll();
    return printed.some(matches);
  });
  return printed.find(matches) as QueryLogLine;
}

test("prints a slow statement without its values and with MySQL's digest", async () => {
  desired = { slow: true };
  a.mysql.applyOnlineConfig({ slow_query_log: "ON", long_query_time: "0.05" });
  await watch.poll();
  await run("SET SESSION long_query_time = 0.05", "SELECT SLEEP(0.1), 'geheim\n# Time: now'");
  const line = await waitForLogLine("the slow statement", ({ statement = "" }) =>
    statement.includes("SLEEP"),
  );
  expect(line).toMatchObject({ log: "slow", cluster: "shop", instance: "shop-0", user: "root", rowsSent: 1 });
  expect(line.statement).toBe("SELECT `SLEEP` (?) , ?");
  const [row] =
    (
      await a.mysql.diagnosticsSession.runBatch(
        [
          `SELECT DIGEST d FROM performance_schema.events_statements_summary_by_digest WHERE DIGEST = '${line.digest}'`,
        ],
        5_000,
      )
    )[0] ?? [];
  expect(row?.["d"]).toBe(line.digest);
  expect(line.seconds).toBeGreaterThan(0.09);
});

test("audits logins, rejected logins and changes, but not the agent's activity", async () => {
  desired = { audit: true };
  a.mysql.applyOnlineConfig({ general_log: "ON" });
  await waitUntil("the general log", async () => {
    const [rows] = await a.mysql.diagnosticsSession.runBatch(["SELECT @@global.general_log g"], 5_000);
    return Number(rows?.[0]?.["g"]) === 1;
  });
  await watch.poll();
  await run("SELECT 'no news'", "CREATE DATABASE audited", "CREATE USER u IDENTIFIED BY 'geheim'");
  await run("USE audited", "CREATE TABLE alone (id INT PRIMARY KEY DEFAULT 5)");
  await waitForLogLine("the table", ({ statement = "" }) => statement.startsWith("CREATE TABLE `alone`"));
  await a.connect({ ...LAB_SECRETS.root, password: "wrong" }, true).catch(() => undefined);
  await waitForLogLine("the refusal", ({ msg = "" }) => msg.includes("Access denied"));
  await waitForLogLine("the database", ({ statement = "" }) => /CREATE SCHEMA/i.test(statement));
  await waitForLogLine("the account", ({ statement = "" }) => /CREATE USER/i.test(statement));
  const audited = printed.filter(({ log }) => log === "audit");
  expect(JSON.stringify(audited)).not.toMatch(/geheim|no news/);
  const own = await a.mysql.listOwnUsers();
  expect(audited.filter(({ user = "" }) => own.includes(user))).toEqual([]);
  expect(audited.find(({ statement = "" }) => /CREATE SCHEMA/i.test(statement))?.user).toBe("root");
});

interface LoginCase {
  readonly user: string;
  readonly clause?: string;
  readonly setting?: readonly [string, string];
  readonly login?: ConnectionOptions;
  readonly errno?: number;
}

test.for<LoginCase>([
  { user: "quits" },
  { user: "stays" },
  { user: "drops" },
  { user: "initialised", setting: ["init_connect", "'DO 1'"] },
  { user: "wrong_password", login: { password: "wrong" }, errno: 1045 },
  { user: "locked", clause: "ACCOUNT LOCK", errno: 3118 },
  { user: "expired", clause: "PASSWORD EXPIRE", errno: 1862 },
  {
    user: "blocked",
    clause: "FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME 1",
    login: { password: "wrong" },
    errno: 3955,
  },
  { user: "no_certificate", clause: "REQUIRE X509", errno: 1045 },
  { user: "over_limit", clause: "WITH MAX_USER_CONNECTIONS 1", errno: 1226 },
  { user: "unknown_database", login: { database: "absent" }, errno: 1049 },
  { user: "denied_database", login: { database: "mysql" }, errno: 1044 },
  { user: "offline", setting: ["offline_mode", "ON"], errno: 3032 },
  { user: "init_statement", setting: ["init_connect", "'SELECT * FROM absent.t'"], errno: 1184 },
  { user: "init_routine", setting: ["init_connect", "'CALL audited.refuse()'"], errno: 1184 },
])("audits the outcome of the login $user", async ({ user, clause = "", setting, login, errno }) => {
  await a.sql("DROP PROCEDURE IF EXISTS audited.refuse");
  await a.sql("CREATE PROCEDURE audited.refuse() BEGIN DO 2; SIGNAL SQLSTATE '45000'; END");
  await a.sql(`CREATE USER ${user} IDENTIFIED BY 'pw' ${clause}`);
  await a.sql(`GRANT ALL ON absent.* TO ${user}`);
  await a.sql(`GRANT EXECUTE ON audited.* TO ${user}`);
  const open = () =>
    openConnection({
      host: a.host,
      port: a.port,
      ssl: { rejectUnauthorized: false },
      user,
      password: "pw",
      ...login,
    });
  const first = user === "over_limit" ? await open() : undefined;
  if (setting) await a.sql(`SET GLOBAL ${setting[0]} = ${setting[1]}`);
  let client: Connection | undefined;
  const logIn = async (): Promise<undefined> => {
    client = await open();
    if (user !== "stays") await client.query("SELECT 1");
    if (user === "quits") await client.end();
    else if (user !== "stays") client.destroy();
  };
  const refusal = await logIn().catch((error: { errno: number }) => error.errno);
  const isOutcome = (line: QueryLogLine) =>
    line.command === "Login" && line.user === user && line.thread !== first?.threadId;
  const line = await waitForLogLine("the outcome", isOutcome).finally(async () => {
    for (const connection of [first, client]) connection?.destroy();
    if (setting) await a.sql(`SET GLOBAL ${setting[0]} = DEFAULT`);
  });
  expect([refusal, line.log, line.outcome]).toEqual([
    errno,
    "audit",
    errno === undefined ? "succeeded" : "failed",
  ]);
  expect(
    printed.filter(({ thread, outcome }) => thread === line.thread && outcome).map(({ outcome }) => outcome),
  ).toEqual(["attempted", line.outcome]);
});

test("a session that imitates Porpoise's login in a string is still audited under its own name", async () => {
  const [own] = await a.mysql.listOwnUsers();
  const client = await a.connect(LAB_SECRETS.root, true);
  const head = `${new Date().toISOString()}\t${client.threadId}`;
  await client.query(`SELECT '\n${head} Quit\t\n${head} Connect\t${own}@localhost on  using Socket\n'`);
  await client.query("DROP TABLE\r\naudited.alone");
  await client.end();
  const line = await waitForLogLine("the DROP", ({ statement = "" }) => statement.startsWith("DROP TABLE"));
  expect(line).toMatchObject({ log: "audit", user: "root" });
});

test("rotates a log even if it is not printed, and deletes a rotated log after printing it", async () => {
  const [rows] = await a.mysql.diagnosticsSession.runBatch(["SELECT @@global.general_log_file f"], 5_000);
  const path = String(rows?.[0]?.["f"]);
  desired = {};
  await run(...Array.from({ length: 300 }, (_, i) => `SELECT ${i}, '${"x".repeat(100)}'`));
  await watch.poll();
  expect(statSync(path).size).toBeLessThan(20_000);
  expect(existsSync(`${path}.1`)).toBe(true);
  desired = { general: true };
  await watch.poll();
  await run("SELECT 'before the cut'", ...Array.from({ length: 200 }, () => `SELECT '${"x".repeat(200)}'`));
  await watch.poll(); // Reads the log, then rotates it.
  await run("SELECT 1, 2, 3");
  await waitForLogLine("the statement after the rotation", ({ statement }) => statement === "SELECT ?, ...");
  await waitUntil("the rotated file to be deleted", async () => {
    await watch.poll();
    return !existsSync(`${path}.1`);
  });
  expect(printed.some(({ msg = "" }) => /omitted \d+ log entr(y|ies)/.test(msg))).toBe(true);
});
