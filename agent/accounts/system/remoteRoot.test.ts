/** `spec.rootAccess` never touches accounts that Porpoise did not create. */
import { expect, test } from "vitest";
import { matchesAccountHost } from "../../../api/mysql/accountHosts";
import {
  decideRemoteRoot,
  findOrphanedRemoteSessions,
  buildRemoteRootStatements,
  buildDropOrLockAccountSql,
} from "./remoteRoot";

const root = { username: "root", password: "p'w" };
const found = (user: string, isManaged: boolean, isLocked = false) => ({
  user,
  host: "%",
  isManaged,
  isLocked,
});

test.each([
  { name: "the account does not exist", accounts: [], state: "free" },
  { name: "the managed account exists", accounts: [found("root", true)], state: "managed" },
  { name: "the managed account is locked", accounts: [found("root", true, true)], state: "locked" },
  { name: "an unmanaged account exists", accounts: [found("root", false)], state: "taken" },
  {
    name: "the Secret names another root",
    accounts: [found("admin", true)],
    state: "free",
    obsolete: ["admin"],
  },
])("with remote root access, the name is $state when $name", ({ accounts, state, obsolete = [] }) => {
  const decided = decideRemoteRoot(root, accounts);
  expect(decided.accountState).toBe(state);
  expect(decided.obsoleteAccounts.map(({ user }) => user)).toEqual(obsolete);
});

test("local root access removes managed accounts and keeps unmanaged ones", () => {
  const { obsoleteAccounts } = decideRemoteRoot(undefined, [found("root", true), found("admin", false)]);
  expect(obsoleteAccounts.map(({ user }) => user)).toEqual(["root"]);
  expect(buildDropOrLockAccountSql(found("ro'ot", true), false)).toBe("DROP USER IF EXISTS 'ro\\'ot'@'%'");
  expect(buildDropOrLockAccountSql(found("root", true), true)).toBe("ALTER USER 'root'@'%' ACCOUNT LOCK");
});

test("the remote root account requires TLS, uses a password hash and never replaces another account", () => {
  const [made = "", ...more] = buildRemoteRootStatements(root, "free");
  expect(made).toMatch(/^CREATE USER 'root'@'%' IDENTIFIED WITH caching_sha2_password AS /);
  expect(made).toMatch(/ REQUIRE SSL .* ACCOUNT UNLOCK ATTRIBUTE '{\\"porpoise\\":\\"rootAccess\\"}'$/);
  expect([made, ...more].join()).not.toContain("p\\'w");
  expect(more.join()).not.toMatch(/SUPER|CONNECTION_ADMIN ON|SYSTEM_VARIABLES_ADMIN/);
  for (const accountState of ["managed", "locked"] as const)
    expect(buildRemoteRootStatements(root, accountState)[0]).toMatch(
      /^ALTER USER 'root'@'%' .* ACCOUNT UNLOCK/,
    );
});

test.each([
  ["%", "10.1.2.3", true],
  ["10.1.%", "10.1.2.3", true],
  ["10.1.%", "10.11.2.3", false],
  ["10.1.2._", "10.1.2.3", true],
  ["10.1.2._", "10.1.2.33", false],
  ["10.0.0.0/255.0.0.0", "10.1.2.3", true],
  ["10.0.0.0/8", "11.1.2.3", false],
  ["fd00::/16", "fd00::7", true],
  ["fd00::/16", "10.1.2.3", false],
  ["10.0.0.0/nonsense", "11.1.2.3", true],
  ["localhost", "127.0.0.1", false],
  // A regular expression would take minutes.
  ["%".repeat(60) + "x", "2001:db8:1234:5678:9abc:def0:1234:5678", false],
])("account host %s matches address %s: %s", (host, address, isMatch) =>
  expect(matchesAccountHost(host, address)).toBe(isMatch),
);

test("kills only network connections that no other account can have authenticated", () => {
  const session = (id: number, user: string, host: string) => ({
    id,
    user,
    host,
    command: "Sleep",
    state: "",
  });
  const sessions = [
    session(1, "root", "localhost"),
    session(2, "root", "10.1.2.3"),
    session(3, "root", "192.168.0.3"),
    session(4, "app", "192.168.0.3"),
    session(5, "root", "fd00::7"),
  ];
  const ids = findOrphanedRemoteSessions(sessions, "root", ["localhost", "10.%"]).map(({ id }) => id);
  expect(ids).toEqual([3, 5]);
});
