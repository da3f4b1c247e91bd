/** Writing an application's Secret must not give access to the whole cluster. */
import { expect, test } from "vitest";
import type { Secrets } from "./options";
import { mayStay, readIsThere, reservedNames, without } from "./secretNames";

const secrets = (app: object = {}, root = "root"): Secrets => ({
  system: { username: "porpoise", password: "p" },
  replication: { username: "repl", password: "p" },
  root: { username: root, password: "p" },
  app: { username: "app", password: "p", database: "app", ...app },
});

test.each([
  ["allows the default names", secrets(), []],
  ["allows custom names", secrets({ username: "shop.web", database: "mysql_shop" }, "admin"), []],
  ["rejects the mysql database", secrets({ database: "mysql" }), ["app database mysql"]],
  ["rejects the mysql database in mixed case", secrets({ database: "MySQL" }), ["app database MySQL"]],
  ["rejects the porpoise database", secrets({ database: "porpoise" }), ["app database porpoise"]],
  [
    "rejects the default replication account",
    secrets({ username: "porpoise_repl" }),
    ["app username porpoise_repl"],
  ],
  ["rejects a custom replication account", secrets({ username: "repl" }), ["app username repl"]],
  ["rejects the agent account", secrets({}, "porpoise"), ["root username porpoise"]],
  ["rejects a MySQL system account", secrets({}, "mysql.sys"), ["root username mysql.sys"]],
  ["rejects root as the application user", secrets({ username: "root" }), ["app username root"]],
  [
    "reports both a reserved user and a reserved database",
    secrets({ username: "mysql.session", database: "sys" }),
    ["app username mysql.session", "app database sys"],
  ],
])("validation of names in Secrets %s", (_, given, wanted) => {
  expect(reservedNames(given).map(({ secret, key, name }) => `${secret} ${key} ${name}`)).toEqual(wanted);
});

test("a cluster keeps a reserved name only if the name is harmless and already exists", () => {
  const stays = (app: object): boolean[] =>
    reservedNames(secrets(app)).map((one) => mayStay(one, secrets(app), [{ 1: 1 }]));
  expect(stays({ username: "root", database: "porpoise_shop" })).toEqual([true, true]);
  expect(stays({ username: "porpoise_web" })).toEqual([true]);
  expect(stays({ username: "porpoise_repl", database: "mysql" })).toEqual([false, false]);
  expect(stays({ username: "porpoise", database: "porpoise" })).toEqual([false, false]);
  const given = secrets({ username: "porpoise_web" });
  expect(reservedNames(given).map((one) => mayStay(one, given, []))).toEqual([false]);
  expect(reservedNames(given).map(readIsThere)).toEqual([
    "SELECT 1 FROM porpoise.account WHERE name = 'app:porpoise_web'",
  ]);
});

test("a reserved name in one Secret does not affect the other Secrets", () => {
  const given = secrets({ database: "mysql" });
  expect(without(given, reservedNames(given))).toEqual({ ...given, app: undefined });
  expect(without(given, [])).toEqual(given);
});
