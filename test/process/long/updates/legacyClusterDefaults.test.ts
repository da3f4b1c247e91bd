/** New pods give the volumes of an earlier release the current defaults. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { connectToMysqld } from "../../../../agent/mysqld/connections/connect";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { runAndClose } from "../../../kit/loopback/sessions";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";
import { getAgentLogin } from "../../../kit/process/podSetup";

/** Puts the data into the state that the earlier release left it in. */
const RESET_TO_LEGACY_STATE = [
  "SET sql_log_bin=0",
  "SET GLOBAL super_read_only=OFF",
  ...["_name", "_transition", "_transition_type", ""].map((part) => `TRUNCATE TABLE mysql.time_zone${part}`),
  "DROP PROCEDURE IF EXISTS porpoise.kill_connection",
  "DROP PROCEDURE IF EXISTS porpoise.kill_query",
  "DELETE FROM porpoise.account WHERE name LIKE '%porpoise.kill%'",
  "ALTER USER porpoise@localhost, porpoise_repl@'%', root@localhost, app@'%' WITH MAX_USER_CONNECTIONS 0 PASSWORD EXPIRE DEFAULT PASSWORD HISTORY DEFAULT PASSWORD REUSE INTERVAL DEFAULT PASSWORD REQUIRE CURRENT DEFAULT",
  "REVOKE SERVICE_CONNECTION_ADMIN ON *.* FROM root@localhost",
];

const runStatements = async (instance: LoopbackInstance, statements: readonly string[]): Promise<void> =>
  runAndClose(await connectToMysqld(getAgentLogin(instance.directory)), statements);

let cluster: LoopbackCluster;
beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 44 });
  const primary = await initialiseForWriters(cluster);
  // The primary creates this account last.
  const all = "SELECT name FROM porpoise.account WHERE name = 'system:porpoise'";
  for (const instance of cluster.instances) {
    await waitUntil("its accounts", async () => (await instance.sql(all)).length === 1);
    const after = instance === primary ? [] : ["SET GLOBAL super_read_only=ON"];
    await runStatements(instance, [...RESET_TO_LEGACY_STATE, ...after]);
  }
});
afterAll(() => cluster.close());

test("new pods add time zones, procedures, account exemptions and defaults to all members", async () => {
  const { term } = await (await cluster.waitForPrimary()).status();
  await Promise.all(cluster.instances.map((instance) => instance.terminate()));
  await Promise.all(cluster.instances.map((instance) => instance.start()));
  const next = await cluster.waitForPrimary({ above: term });
  const selectState = `SELECT CONVERT_TZ('2026-07-01 12:00:00', 'UTC', 'Europe/Berlin') IS NOT NULL zones,
    (SELECT COUNT(*) FROM mysql.user WHERE password_lifetime IS NULL AND user IN ('porpoise', 'porpoise_repl', 'root', 'app')) bound,
    (SELECT COUNT(*) FROM information_schema.routines WHERE routine_schema = 'porpoise') procedures,
    (SELECT COUNT(*) FROM mysql.global_grants WHERE user = 'root' AND priv = 'SERVICE_CONNECTION_ADMIN') last,
    @@global.log_bin_trust_function_creators trust, @@global.sql_mode LIKE '%ENGINE%' strict`;
  const expected = JSON.stringify([{ zones: 1, bound: 0, procedures: 3, last: 1, trust: 1, strict: 0 }]);
  for (const instance of cluster.instances)
    await waitUntil(
      instance.name,
      async () => JSON.stringify(await instance.sql(selectState)) === expected,
      30_000,
    );
  const app = await connectAsApplication(next.host, 5_000);
  await app.query("CREATE FUNCTION twice(n INT) RETURNS INT RETURN 2 * n").finally(() => app.destroy());
  expect(await next.sql("SELECT app.twice(2) n")).toEqual([{ n: 4 }]);
});
