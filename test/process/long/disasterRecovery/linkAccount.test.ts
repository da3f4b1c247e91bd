/** The account of replica clusters and clones, in real MySQL. The site tests replicate with it. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildLinkAccountStatements } from "../../../../agent/accounts/system/linkAccount";
import { isInternalAccountStatement } from "../../../../api/mysql/events";
import { deriveLinkLogin } from "../../../../api/mysql/linkAccount";
import type { CloneJobConfig } from "../../../../api/wire/clone";
import { writeMysqldWrapperScript, startBackupJobProcess } from "../../../kit/backup/backupJob";
import {
  TEST_MYSQL_ACCOUNTS,
  LoopbackCluster,
  LOOPBACK_PORTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const LINK = deriveLinkLogin(TEST_MYSQL_ACCOUNTS.system.password);

let cluster: LoopbackCluster;
let primary: LoopbackInstance;

/** Returns "OK" or the name of MySQL's error. */
async function runAs({ username: user, password }: typeof LINK, statement = "DO 0"): Promise<string> {
  try {
    const ssl = { rejectUnauthorized: false };
    const connection = await createConnection({
      host: primary.host,
      port: LOOPBACK_PORTS.mysql,
      user,
      password,
      ssl,
    });
    await connection.query(statement).finally(() => connection.destroy());
    return "OK";
  } catch (error) {
    return String((error as { code?: string }).code);
  }
}

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 142, members: 1 });
  primary = await cluster.waitForPrimary();
  await waitUntil("the link account", async () => (await runAs(LINK)) === "OK");
});
afterAll(() => cluster.close());

test("the link account cannot write, end other sessions or log in as a member", async () => {
  const sessions = await primary.sql("SHOW PROCESSLIST");
  const agent = sessions.find(({ User }) => User === TEST_MYSQL_ACCOUNTS.system.username);
  expect(await runAs(LINK, `KILL QUERY ${Number(agent?.["Id"])}`)).toBe("ER_KILL_DENIED_ERROR");
  expect(await runAs(LINK, "DELETE FROM porpoise.nudge")).toBe("ER_TABLEACCESS_DENIED_ERROR");
  expect(await runAs({ ...LINK, username: "porpoise_repl" })).toBe("ER_ACCESS_DENIED_ERROR");
});

test("the link account is sufficient for the first copy of a replica cluster", async () => {
  const account = join(cluster.directory, "link-account");
  const data = join(cluster.directory, "copy");
  for (const folder of [account, data]) mkdirSync(folder);
  writeFileSync(join(account, "repl-username"), LINK.username);
  writeFileSync(join(account, "repl-password"), LINK.password);
  const address = { host: primary.host, port: LOOPBACK_PORTS.mysql };
  const config: CloneJobConfig = {
    source: { ...address, instance: primary.name, serves: "primary" },
    primary: address,
    clusterId: cluster.intent.clusterId,
    tls: join(cluster.directory, "agent-tls"),
    mysqld: [writeMysqldWrapperScript(cluster.directory, cluster.mysqlPackage)],
    account,
    data,
  };
  const { code, result } = await startBackupJobProcess(join(cluster.directory, "job"), "clone", config).exit;
  expect(code, JSON.stringify(result)).toBe(0);
});

test("the previous password survives a rotation, and no password survives a restore", async () => {
  const [rotated, restored] = [deriveLinkLogin("rotated"), deriveLinkLogin("restored")];
  const accepted = () =>
    Promise.all([LINK, rotated, restored].map(async (one) => (await runAs(one)) === "OK"));
  for (const statement of buildLinkAccountStatements(rotated, true)) await primary.sql(statement);
  expect(await accepted()).toEqual([true, true, false]);
  await primary.sql("ALTER USER porpoise_link ACCOUNT LOCK");
  for (const statement of buildLinkAccountStatements(restored, false)) await primary.sql(statement);
  expect(await accepted()).toEqual([false, false, true]);
});

test("links recognise every logged statement about the account, and so keep it from the other site", async () => {
  const statements: string[] = [];
  for (const { Log_name: log } of await primary.sql("SHOW BINARY LOGS"))
    for (const { Event_type: type, Info: text } of await primary.sql(
      `SHOW BINLOG EVENTS IN '${String(log)}'`,
    ))
      if (type === "Query" && String(text).includes(LINK.username)) statements.push(String(text));
  expect(statements.length).toBeGreaterThan(5);
  expect(statements.filter((text) => !isInternalAccountStatement(text, []))).toEqual([]);
});
