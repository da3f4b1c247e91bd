/** Tests built-in accounts and password changes in the mounted Secrets of a running cluster. */
import { mkdir, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { TEST_MYSQL_ACCOUNTS, LOOPBACK_PORTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { MYSQLD_BOOT_TIMEOUT_MS, MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { promoteAlone } from "../../../kit/lab/firstTerm";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

let lab: MysqldLab;
let leader: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  leader = await lab.memberWithData(1, { limits: { secretPollMs: 200, secretPropagationMs: 20_000 } });
  await leader.startMysqld(0);
}, 300_000);
afterAll(() => lab.close());

/**
 * Starts mysqld first: on a busy machine the preceding fence may have killed it, and it may have to recreate
 * its system tables.
 */
async function promote(term: number): Promise<void> {
  await leader.run(0, { name: "startMysqld" }, 4 * MYSQLD_BOOT_TIMEOUT_MS);
  await promoteAlone(leader, term);
}

test("retries accounts that cannot be created during promotion", async () => {
  const conflictingDirectory = join(leader.directory, "mysql", LAB_SECRETS.app.database);
  await mkdir(conflictingDirectory);
  await promote(1);
  await waitUntil("the failure to be logged", () =>
    leader.logLines.some((line) => line.startsWith("failed to provision accounts")),
  );
  // The accounts after the failed one are still created.
  expect(leader.logLines.some((line) => /^provisioned the account .*system:/.test(line))).toBe(true);
  await rmdir(conflictingDirectory);
  await waitUntil("the application to log in", () => leader.canLogIn(LAB_SECRETS.app));
});

test("a new primary with a stale Secret does not restore the previous password immediately", async () => {
  const newer = { ...LAB_SECRETS.app, password: "newer" };
  const countPasswordChanges = (): number =>
    leader.logLines.filter((line) => /^provisioned the account .*app:app/.test(line)).length;
  await waitUntil("the first password", () => countPasswordChanges() === 1);
  leader.setSecrets({ ...LAB_SECRETS, app: newer });
  await waitUntil("the newer password", () => countPasswordChanges() === 2);
  await leader.run(2, { name: "fence" });
  leader.setSecrets(LAB_SECRETS);
  const from = leader.logLines.length;
  await promote(2);
  const isLogged = (): boolean =>
    leader.logLines.slice(from).some((line) => /older version of the Secret/.test(line));
  await waitUntil("the stale Secret to be logged", isLogged);
  expect([await leader.canLogIn(newer), await leader.canLogIn(LAB_SECRETS.app)]).toEqual([true, false]);
  // No kubelet takes this long to refresh a Secret, so the user must have reverted the password.
  await waitUntil("the former password works", () => leader.canLogIn(LAB_SECRETS.app));
});

test("the next primary recreates a deleted account whose privileges remain", async () => {
  const { username } = LAB_SECRETS.app;
  await leader.sql(`DELETE FROM mysql.user WHERE user = '${username}'`);
  await leader.sql("FLUSH PRIVILEGES");
  const countPrivileges = `SELECT COUNT(*) stayed FROM mysql.db WHERE user = '${username}'`;
  expect(await leader.sql(countPrivileges)).toEqual([{ stayed: 1 }]);
  await leader.run(3, { name: "fence" });
  await promote(3);
  await waitUntil("the application to log in", () => leader.canLogIn(LAB_SECRETS.app));
});

test("a member without grant tables fails one promotion and recreates them before the next", async () => {
  await leader.sql("DROP TABLE mysql.user");
  await leader.run(4, { name: "drain" });
  const reason = expect.stringMatching(/grant tables .* mysqld was killed/) as string;
  expect(await leader.tryRun(4, { name: "arm", requiredAcks: 0 })).toMatchObject({ type: "failed", reason });
  await promote(5);
  await waitUntil("the application to log in", () => leader.canLogIn(LAB_SECRETS.app));
});

test("a changed application password works within 15 s, without a failover", async () => {
  const cluster = await startRelaxedCluster({ subnet: 29, members: 1 });
  try {
    const primary = await cluster.waitForPrimary();
    await waitUntil("the first password works", () => appLogsIn(primary, TEST_MYSQL_ACCOUNTS.app.password));
    const { term } = await primary.status();
    await writeFile(join(cluster.directory, "secrets/app/password"), "another's");
    await waitUntil("the new password to work", () => appLogsIn(primary, "another's"), 15_000);
    expect(await appLogsIn(primary, TEST_MYSQL_ACCOUNTS.app.password)).toBe(false);
    expect((await primary.status()).term).toBe(term);
  } finally {
    await cluster.close();
  }
});

async function appLogsIn({ host }: LoopbackInstance, password: string): Promise<boolean> {
  const { username: user } = TEST_MYSQL_ACCOUNTS.app;
  const ssl = { rejectUnauthorized: false };
  const connection = await createConnection({ host, port: LOOPBACK_PORTS.mysql, user, password, ssl }).catch(
    () => undefined,
  );
  connection?.destroy();
  return connection !== undefined;
}
