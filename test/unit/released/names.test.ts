/**
 * Every public name of a release must exist in all later releases. test/released/names/record.ts records the
 * names.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { COMPONENT_IMAGES } from "../../../api/mysql/images";
import {
  buildAppSecretValues,
  buildRootSecretValues,
  buildSystemSecretValues,
} from "../../../capabilities/accounts/credentials/secrets";
import { buildConnectionSecretValues } from "../../../capabilities/accounts/users/connection";
import { listPublicNames, type PublicNames } from "../../released/names/publicNames";

const ROOT = join(__dirname, "../../..");

/** Names that were removed on purpose, with the reason why that breaks nothing. */
const REMOVED_NAMES: Readonly<Record<string, string>> = {
  NotSupported: "the condition of kinds that were not implemented; all kinds are implemented now",
};

/** TypeScript types that the pattern for reasons also matched. No release reported them as reasons. */
const RECORDED_TYPE_NAMES = ["reasons: BadReason", "reasons: Condition", "reasons: Observed"];

/** scripts/chart.ts generates the chart values for the images. */
const imageValues = Object.values(COMPONENT_IMAGES).map(({ chartValue }) => `values.${chartValue}`);

let today: PublicNames;
beforeAll(async () => {
  const files = execFileSync("git", ["ls-files", "-co", "--exclude-standard"], {
    cwd: ROOT,
    encoding: "utf8",
  });
  today = await listPublicNames(ROOT, files.split("\n"));
}, 300_000);

test.each(["23bafbb", "c43395c4", "182b52a9", "72e30824", "87626221"])(
  "every public name of %s still exists",
  (commit) => {
    const file = join(__dirname, "../../released/names", `${commit}.json`);
    const released = JSON.parse(readFileSync(file, "utf8")) as PublicNames;
    const removed = Object.entries(released).flatMap(([category, words]) => {
      const known = new Set<string>([...today[category as keyof PublicNames], ...imageValues]);
      return words
        .filter((word) => !known.has(word) && !(word in REMOVED_NAMES))
        .map((word) => `${category}: ${word}`);
    });
    expect(removed.filter((name) => !RECORDED_TYPE_NAMES.includes(name))).toEqual([]);
  },
);

test("the Secrets still have the keys of release 0.2.0", () => {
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
