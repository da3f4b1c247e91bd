/** Writing an application's Secret must not give access to the whole cluster. */
import { expect, test } from "vitest";
import type { AccountSecrets } from "../options";
import {
  mayKeepReservedName,
  buildReservedNameExistsQuery,
  findReservedNamesInSecrets,
  omitSecretsWithReservedNames,
} from "./secretNames";

const secrets = (app: object = {}, root = "root"): AccountSecrets => ({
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
  expect(
    findReservedNamesInSecrets(given).map(({ secret, key, name }) => `${secret} ${key} ${name}`),
  ).toEqual(wanted);
});

test("a cluster keeps a reserved name only if the name is harmless and already exists", () => {
  const stays = (app: object): boolean[] =>
    findReservedNamesInSecrets(secrets(app)).map((one) => mayKeepReservedName(one, secrets(app), [{ 1: 1 }]));
  expect(stays({ username: "root", database: "porpoise_shop" })).toEqual([true, true]);
  expect(stays({ username: "porpoise_web" })).toEqual([true]);
  expect(stays({ username: "porpoise_repl", database: "mysql" })).toEqual([false, false]);
  expect(stays({ username: "porpoise", database: "porpoise" })).toEqual([false, false]);
  const given = secrets({ username: "porpoise_web" });
  expect(findReservedNamesInSecrets(given).map((one) => mayKeepReservedName(one, given, []))).toEqual([
    false,
  ]);
  expect(findReservedNamesInSecrets(given).map(buildReservedNameExistsQuery)).toEqual([
    "SELECT 1 FROM porpoise.account WHERE name = 'app:porpoise_web'",
  ]);
});

test("a reserved name in one Secret does not affect the other Secrets", () => {
  const given = secrets({ database: "mysql" });
  expect(omitSecretsWithReservedNames(given, findReservedNamesInSecrets(given))).toEqual({
    ...given,
    app: undefined,
  });
  expect(omitSecretsWithReservedNames(given, [])).toEqual(given);
});
