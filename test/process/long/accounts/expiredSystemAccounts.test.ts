/**
 * System accounts created by an earlier release are subject to password policies, so they can expire and lock
 * the agent out.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { sleep, waitUntil } from "../../../kit/waits";
import { promoteAlone } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let member: LabMember;

/** Resets the accounts to the CREATE USER defaults, with passwords that are two days old. */
const RESET_TO_LEGACY_ACCOUNTS = [
  "ALTER USER porpoise@localhost, porpoise_repl@'%' WITH MAX_USER_CONNECTIONS 0 PASSWORD EXPIRE DEFAULT PASSWORD HISTORY DEFAULT PASSWORD REUSE INTERVAL DEFAULT PASSWORD REQUIRE CURRENT DEFAULT",
  "UPDATE mysql.user SET password_last_changed = NOW() - INTERVAL 2 DAY",
  "FLUSH PRIVILEGES",
  "SET GLOBAL default_password_lifetime=1",
];

beforeAll(async () => {
  lab = await MysqldLab.open();
  const userConfig = "default_password_lifetime=1\n";
  member = await lab.memberWithData(1, {
    userConfig,
    limits: { secretPollMs: 200, secretPropagationMs: 200 },
  });
  await member.startMysqld(0);
}, 300_000);
afterAll(() => lab.close());

/** Expires the system accounts once the new primary has finished updating them. */
async function expire(): Promise<void> {
  await waitUntil("its accounts", () =>
    member.logLines.some((line) => /^provisioned the account .*porpoise"}/.test(line)),
  );
  await waitUntil("the passwords to expire", async () => {
    const connection = await member.connect(LAB_SECRETS.system, true);
    for (const statement of ["SET sql_log_bin=0", ...RESET_TO_LEGACY_ACCOUNTS])
      await connection.query(statement);
    connection.destroy();
    await sleep(100);
    const error: unknown = await member.sql("SELECT 1").catch((refused: unknown) => refused);
    return (error as { errno?: number }).errno === 1862;
  });
}

const selectPasswordOptions =
  "SELECT user name, password_lifetime days, max_user_connections > 0 limited FROM mysql.user WHERE user LIKE 'porpoise%' AND user <> 'porpoise_link' ORDER BY user";
const EXEMPT = [
  { name: "porpoise", days: 0, limited: 1 },
  { name: "porpoise_repl", days: 0, limited: 1 },
];

test("the primary exempts system accounts from password policies before they expire", async () => {
  await member.sql("SET GLOBAL super_read_only=OFF");
  await member.sql(
    "ALTER USER porpoise@localhost, porpoise_repl@'%' WITH MAX_USER_CONNECTIONS 0 PASSWORD EXPIRE DEFAULT",
  );
  await promoteAlone(member, 1);
  await waitUntil(
    "the exemption",
    async () => JSON.stringify(await member.sql(selectPasswordOptions)) === JSON.stringify(EXEMPT),
  );
});

test("expired system accounts are repaired when mysqld next starts", async () => {
  await expire();
  const from = member.events.length;
  process.kill(Number(member.mysql.snapshot().pid), "SIGKILL");
  await member.waitForExit(from);
  await member.startMysqld(2);
  expect(await member.sql(selectPasswordOptions)).toEqual(EXEMPT);
  const closed = "SELECT @@super_read_only ro, @@offline_mode offline";
  expect(await member.sql(closed)).toEqual([{ ro: 1, offline: 1 }]);
  await promoteAlone(member, 2);
});

test("a new agent restarts a running mysqld that rejects its expired password", async () => {
  await expire();
  await member.attach();
  expect(await member.run(3, { name: "fence" })).toMatchObject({ killed: true });
  await member.startMysqld(3);
  expect(await member.sql(selectPasswordOptions)).toEqual(EXEMPT);
});

test("passwords from Secrets bypass password strength and history policies", async () => {
  await promoteAlone(member, 4);
  await member.sql("SET GLOBAL password_history=5");
  await member.sql("INSTALL COMPONENT 'file://component_validate_password'");
  await member.sql("SET GLOBAL validate_password.policy=STRONG");
  await expect(member.sql("CREATE USER weak IDENTIFIED BY 'app-pw'")).rejects.toMatchObject({ errno: 1819 });
  const canLogIn = async (password: string): Promise<boolean> => {
    const connection = await member.connect({ ...LAB_SECRETS.app, password }).catch(() => undefined);
    connection?.destroy();
    return connection !== undefined;
  };
  for (const password of ["another", LAB_SECRETS.app.password]) {
    member.setSecrets({
      ...LAB_SECRETS,
      system: { ...LAB_SECRETS.system, password: `of ${password}` },
      app: { ...LAB_SECRETS.app, password },
    });
    await waitUntil(`the password ${password}`, () => canLogIn(password), 60_000);
  }
});
