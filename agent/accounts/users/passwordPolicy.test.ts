/**
 * Tests which accounts get the cluster's password policy, and the resulting SQL.
 * test/process/long/accounts/passwordPolicy.test.ts runs it against MySQL.
 */
import { expect, test } from "vitest";
import type { SqlRow } from "../../mysqld/connections/session";
import {
  planPasswordPolicyChanges,
  buildPasswordOptionsClause,
  buildUserPasswordOptions,
} from "./passwordPolicy";

const POLICY = { lifetimeDays: 180, history: 5, failedLogins: 3 };
const row = (user: string, more: object = {}): SqlRow => ({
  User: user,
  Host: "%",
  password_lifetime: null,
  Password_reuse_history: null,
  Password_reuse_time: null,
  User_attributes: null,
  ...more,
});
const changed = (rows: readonly SqlRow[], policy?: object): string[] =>
  planPasswordPolicyChanges(rows, policy, (name) => name === "app").map(({ sql }) => sql);

const POLICY_CLAUSE =
  "PASSWORD EXPIRE INTERVAL 180 DAY PASSWORD HISTORY 5 PASSWORD REUSE INTERVAL DEFAULT FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME 1";
const MARKED = { metadata: { porpoise_policy: true } };
const POLICY_COLUMNS = {
  password_lifetime: 180,
  Password_reuse_history: 5,
  User_attributes: { ...MARKED, Password_locking: { failed_login_attempts: 3, password_lock_time_days: 1 } },
};

test("applies the password policy to an undeclared account, but not to the application account", () => {
  expect(changed([row("anna"), row("app")], POLICY)).toEqual([
    `ALTER USER 'anna'@'%' ${POLICY_CLAUSE} ATTRIBUTE '{\\"porpoise_policy\\":true}'`,
  ]);
});

test("skips accounts that already have the policy or have their own password options", () => {
  expect(changed([row("anna", POLICY_COLUMNS), row("own", { password_lifetime: 30 })], POLICY)).toEqual([]);
});

test("restores MySQL's defaults when the password policy is removed", () => {
  const defaults =
    "PASSWORD EXPIRE DEFAULT PASSWORD HISTORY DEFAULT PASSWORD REUSE INTERVAL DEFAULT FAILED_LOGIN_ATTEMPTS 0 PASSWORD_LOCK_TIME 0";
  expect(changed([row("anna", POLICY_COLUMNS), row("new")])).toEqual([
    "ALTER USER 'anna'@'%' PASSWORD EXPIRE NEVER",
    `ALTER USER 'anna'@'%' ${defaults} ATTRIBUTE '{\\"porpoise_policy\\":null}'`,
  ]);
});

test("a declared user's password expires only if it is marked as expiring", () => {
  expect(buildPasswordOptionsClause(buildUserPasswordOptions({}, POLICY))).toContain(
    "PASSWORD EXPIRE NEVER PASSWORD HISTORY 0",
  );
  expect(buildPasswordOptionsClause(buildUserPasswordOptions({ expires: true }, POLICY))).toContain(
    "PASSWORD EXPIRE INTERVAL 180 DAY",
  );
  expect(buildPasswordOptionsClause(buildUserPasswordOptions({ expires: true }, POLICY))).toContain(
    "FAILED_LOGIN_ATTEMPTS 3",
  );
});
