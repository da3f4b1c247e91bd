/**
 * The changelog must mention every public name that was removed since the previous release.
 * test/released/names/record.ts records the names.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  buildAppSecretValues,
  buildRootSecretValues,
  buildSystemSecretValues,
} from "../../../capabilities/accounts/credentials/secrets";
import { buildConnectionSecretValues } from "../../../capabilities/accounts/users/connection";
import released from "../../released/names/9a3ef729a.json";
import { listPublicNames, type PublicNames } from "../../released/names/publicNames";

const ROOT = join(__dirname, "../../..");

/**
 * Returns the removed names that no code span of the changelog's newest entry contains. A name is written without
 * its kind or command, and a removed field stands for its own fields and values.
 */
function findUnmentioned(removed: readonly string[], changelog: string): string[] {
  const [, newestEntry = ""] = changelog.split(/^## /m);
  const words = new Set(newestEntry.match(/`[^`\n]+`/g)?.flatMap((span) => span.split(/[`\s]|: /)));
  const isInside = (name: string, parent: string): boolean =>
    name.startsWith(parent) && /^[.=[ ]/.test(name.slice(parent.length));
  return removed
    .filter((name) => !removed.some((parent) => isInside(name, parent)))
    .filter((name) => !words.has(name.replace(/^(MySQL\w+|values)\.|^.*: .*\.|^.* /, "")));
}

test("the changelog's newest entry mentions every removed public name", async () => {
  const files = execFileSync("git", ["ls-files", "-co", "--exclude-standard"], {
    cwd: ROOT,
    encoding: "utf8",
  });
  const current = await listPublicNames(ROOT, files.split("\n"));
  const removed = Object.entries(released).flatMap(([category, names]) =>
    // A command also has the global flags.
    names.filter((name) =>
      [name, name.replace(/(?<=porpoise) [\w-]+(?= --)/, "")].every(
        (one) => !current[category as keyof PublicNames].includes(one),
      ),
    ),
  );
  expect(findUnmentioned(removed, readFileSync(join(ROOT, "CHANGELOG.md"), "utf8"))).toEqual([]);
}, 300_000);

test("a mention in an older entry, in prose or within another name does not count", () => {
  const changelog = "# Changelog\n## 2\n`spec.a`, `make b`, `c`, d, `e_total`\n## 1\n`f`";
  const mentioned = ["MySQLCluster.spec.a", "MySQLCluster.spec.a.size", "make b", "porpoise version: [].c"];
  expect(findUnmentioned([...mentioned, "d", "e", "f"], changelog)).toEqual(["d", "e", "f"]);
});

test("the Secrets keep their released keys", () => {
  const login = { username: "app", password: "x", database: "app" };
  const app = buildAppSecretValues({ host: "shop", port: 3306, replicasHost: "shop-replicas" }, login, "CA");
  const cluster = { name: "shop", namespace: "retail", domain: "cluster.local" };
  const user = buildConnectionSecretValues({ ...login, cluster, host: "shop", port: 3306, caBundle: "CA" });
  const common = [
    "username",
    "password",
    "host",
    "port",
    "replicas-host",
    "database",
    "uri",
    "jdbc-url",
    "ca.crt",
  ];
  expect(Object.keys(app)).toEqual(expect.arrayContaining(common));
  expect(Object.keys(user)).toEqual(expect.arrayContaining([...common, "go-dsn", "python-url", "php-dsn"]));
  expect(Object.keys(buildRootSecretValues("x"))).toEqual(["username", "password"]);
  expect(Object.keys(buildSystemSecretValues("x", "y"))).toEqual([
    "username",
    "password",
    "repl-username",
    "repl-password",
  ]);
});
