import { expect, test } from "vitest";
import { buildResetRestoredAccountsSql, buildRepairRestoredAccountsSql } from "./restoredAccounts";

const secrets = {
  system: { username: "porpoise", password: "new" },
  root: { username: "root", password: "new-root" },
  app: { username: "app", password: "new-app", database: "shop" },
};
const former = [
  { user: "porpoise", host: "localhost" },
  { user: "root", host: "localhost" },
  { user: "admin", host: "localhost" },
];

test("resets restored accounts to the Secrets' passwords and locks those that only the source cluster had", () => {
  const sql = buildResetRestoredAccountsSql(secrets, ["localhost"], former);
  const text = sql.join(";\n").replace(/'\$A\$005\$(\\.|[^'])*'/g, "HASH");
  expect(text).not.toMatch(/new/);
  expect(sql.filter((each) => each.includes("ACCOUNT LOCK"))).toEqual([
    "ALTER USER 'admin'@'localhost' ACCOUNT LOCK",
  ]);
  for (const who of ["'porpoise'@'localhost'", "'porpoise_repl'@'%'", "'root'@'localhost'", "'app'@'%'"]) {
    expect(text).toContain(`ALTER USER ${who} IDENTIFIED WITH caching_sha2_password AS HASH`);
    expect(text).toMatch(new RegExp(`${who.replace("%", "%")} DISCARD OLD PASSWORD`));
  }
  expect(sql.at(-1)).toBe("DELETE FROM porpoise.account");
});

test("a replica cluster keeps the source's root and application passwords, whatever its Secrets say", () => {
  const accounts = [
    { user: "admin", host: "localhost", isLogin: 1 },
    { user: "admin", host: "%", isLogin: 1, remote: 1 },
  ];
  const sql = buildResetRestoredAccountsSql(secrets, ["localhost"], accounts, { follows: true });
  expect(sql.filter((one) => /'(root|app|admin)'@/.test(one))).toEqual([
    "ALTER USER 'admin'@'%' ACCOUNT LOCK",
  ]);
});

test("locks the restored remote root account until the primary sets this cluster's password", () => {
  const remote = { user: "root", host: "%", remote: 1 };
  const own = { user: "root", host: "10.%", remote: 0 };
  const sql = buildResetRestoredAccountsSql(secrets, ["localhost"], [...former.slice(0, 2), remote, own]);
  expect(sql.filter((each) => each.includes("ACCOUNT LOCK"))).toEqual(["ALTER USER 'root'@'%' ACCOUNT LOCK"]);
});

test("grants nothing to an application Secret that names an agent account", () => {
  const app = { username: "porpoise_repl", password: "x", database: "mysql" };
  const text = buildResetRestoredAccountsSql({ ...secrets, app }, ["localhost"], []).join(";");
  expect(text).not.toMatch(/GRANT ALL ON `mysql`|CREATE DATABASE/);
});

test("a repair changes no replicated row, and resets passwords only if no primary has done so", () => {
  const secrets = {
    system: { username: "porpoise", password: "a" },
    root: { username: "root", password: "b" },
  };
  const sourceAccounts = [
    { user: "root", host: "%", remote: 1 },
    { user: "admin", host: "localhost", remote: 0 },
  ];
  const repair = (isProvisioned: boolean) =>
    buildRepairRestoredAccountsSql(secrets, ["localhost"], { sourceAccounts, isProvisioned });
  expect(repair(true)).toEqual(["ALTER USER 'admin'@'localhost' ACCOUNT LOCK"]);
  expect(repair(false)).toContain("ALTER USER 'root'@'%', 'admin'@'localhost' ACCOUNT LOCK");
  expect(repair(false).join()).toContain("'porpoise_repl'@'%' DISCARD OLD PASSWORD");
  expect(repair(false).join()).not.toContain("porpoise.account");
});
