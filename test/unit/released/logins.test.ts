/**
 * A source cluster keeps sealed passwords in the attributes of its MySQL accounts, and its replica clusters may run
 * a later release. Release 0.4.0 writes format 1, which contains no version number.
 */
import { expect, test } from "vitest";
import { ACCOUNT_OWNER_ATTRIBUTE, SEALED_LOGIN_ATTRIBUTE } from "../../../agent/accounts/users/mysqlAccounts";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import { openSealedLogin } from "../../../capabilities/accounts/users/sealedLogin";
import { accounts, loginKey, replicationPassword } from "../../released/72e30824/sealedLogins.json";

test("derives the same login key as release 0.4.0, which stored it in link Secrets", () => {
  expect(deriveLoginKey(replicationPassword)).toBe(loginKey);
});

test.each(accounts)("opens the $name password that release 0.4.0 sealed", ({ name, attributes, login }) => {
  const account = { owner: attributes[ACCOUNT_OWNER_ATTRIBUTE], name };
  expect(openSealedLogin(loginKey, account, attributes[SEALED_LOGIN_ATTRIBUTE])).toEqual(login);
});
