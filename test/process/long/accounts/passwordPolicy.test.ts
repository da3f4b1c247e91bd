/**
 * The password policy applies to manually created accounts, never to those from the cluster's Secrets. Also
 * tests rotation of the application password without rejected logins.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { PasswordPolicy, DesiredAccounts } from "../../../../api/wire/users";
import { hashMysqlPassword } from "../../../../api/mysql/passwordHash";
import { sleep, waitUntil } from "../../../kit/waits";
import { promoteAlone, waitForBuiltInAccounts } from "../../../kit/lab/firstTerm";
import {
  LAB_CLUSTER_ID,
  MysqldLab,
  LONG_FENCE_TIMEOUTS,
  LAB_SECRETS,
  type LabMember,
} from "../../../kit/lab/mysqldLab";

const DRIFT_CHECK_INTERVAL_MS = 1_000;

let lab: MysqldLab;
let leader: LabMember;
let revision = 0;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const limits = {
    driftCheckMs: DRIFT_CHECK_INTERVAL_MS,
    secretPollMs: 200,
    secretPropagationMs: 200,
    ...LONG_FENCE_TIMEOUTS,
  };
  leader = await lab.memberWithData(1, { limits });
  await leader.startMysqld(0);
  await promoteAlone(leader, 1);
  await waitForBuiltInAccounts(leader);
}, 300_000);
afterAll(() => lab.close());

/** Declares the settings and waits until they have been reconciled. */
async function declare(overrides: Partial<Pick<DesiredAccounts, "policy" | "logins">>): Promise<void> {
  const desired = {
    clusterId: LAB_CLUSTER_ID,
    revision: String((revision += 1)),
    users: [],
    databases: [],
    ...overrides,
  };
  expect(leader.mysql.setDesiredAccounts(desired)).toBeUndefined();
  await waitUntil("the report", () => leader.mysql.getAccountsReport().isComplete, 400_000);
}

/** Returns "ok" or the MySQL error number. */
async function logIn(username: string, password: string): Promise<unknown> {
  try {
    // Root can log in only through the socket.
    (await leader.connect({ username, password }, username === "root")).destroy();
    return "ok";
  } catch (error) {
    return (error as { errno?: number }).errno;
  }
}

const readPasswordOptions = async (user: string): Promise<string> => {
  const [row] = await leader.sql(`SHOW CREATE USER ${user}`);
  return String(Object.values(row ?? {})[0]).replace(/^.*?(?=PASSWORD EXPIRE)/, "");
};
const POLICY: PasswordPolicy = {
  minLength: 12,
  history: 3,
  reuseDays: 30,
  lifetimeDays: 90,
  failedLogins: 2,
};

test("applies the password policy to manually created accounts", async () => {
  await leader.sql("CREATE USER anna IDENTIFIED BY 'short'");
  await declare({ policy: POLICY });
  const expectedOptions =
    /^PASSWORD EXPIRE INTERVAL 90 DAY .* HISTORY 3 .* INTERVAL 30 DAY .* FAILED_LOGIN_ATTEMPTS 2 PASSWORD_LOCK_TIME 1/;
  expect(await readPasswordOptions("anna")).toMatch(expectedOptions);
  await expect(leader.sql("CREATE USER bob IDENTIFIED BY 'elevenchars'")).rejects.toThrow(/policy/);
  await leader.sql("CREATE USER bob IDENTIFIED BY 'twelve chars'");
  await waitUntil("the policy to apply to the new account", async () =>
    expectedOptions.test(await readPasswordOptions("bob")),
  );
  await declare({ policy: {} });
  expect(await readPasswordOptions("anna")).toMatch(
    /^PASSWORD EXPIRE DEFAULT .* HISTORY DEFAULT .* INTERVAL DEFAULT /,
  );
  expect(await readPasswordOptions("anna")).not.toContain("FAILED_LOGIN_ATTEMPTS");
  await leader.sql("CREATE USER carl IDENTIFIED BY 'short'");
});

test("failed logins lock a manually created account, but never the application or root account", async () => {
  await declare({ policy: POLICY });
  for (const user of ["anna", "app", "root"])
    for (let at = 0; at < 3; at += 1) expect(await logIn(user, "wrong")).not.toBe("ok");
  const results = [
    await logIn("anna", "short"),
    await logIn("app", "app-pw"),
    await logIn("root", "root-pw"),
  ];
  expect(results).toEqual([3955, "ok", "ok"]);
  expect(
    await leader.sql("SELECT user FROM mysql.component, mysql.user WHERE component_urn LIKE '%validate%'"),
  ).toEqual([]);
});

test("the new application password works before it reaches the Secret, and the old one until rotation ends", async () => {
  const [first, next] = [hashMysqlPassword("app-pw"), hashMysqlPassword("next-pw")];
  const login = (...hashes: string[]) => ({ logins: [{ owner: "Secret shop-app", name: "app", hashes }] });
  const both = async (): Promise<unknown[]> => [await logIn("app", "app-pw"), await logIn("app", "next-pw")];
  await declare(login(first, next));
  expect(leader.mysql.getAccountsReport().users).toMatchObject([
    { owner: "Secret shop-app", hasPasswords: true },
  ]);
  expect(await both()).toEqual(["ok", "ok"]);
  await declare(login(next, first));
  // The kubelet updates the mounted files later.
  leader.logLines.splice(0);
  leader.setSecrets({ ...LAB_SECRETS, app: { ...LAB_SECRETS.app, password: "next-pw" } });
  await waitUntil("the agent has seen it", () =>
    leader.logLines.some((line) => /^provisioned the account .*app:app/.test(line)),
  );
  expect(await both()).toEqual(["ok", "ok"]);
  await declare(login(next));
  expect(await both()).toEqual([1045, "ok"]);
});

test("applies a manual Secret change while the controller is unavailable", async () => {
  leader.setSecrets({ ...LAB_SECRETS, app: { ...LAB_SECRETS.app, password: "by hand" } });
  await waitUntil("the new one", async () => (await logIn("app", "by hand")) === "ok");
  await sleep(3 * DRIFT_CHECK_INTERVAL_MS);
  expect([await logIn("app", "by hand"), await logIn("app", "next-pw")]).toEqual(["ok", 1045]);
});
