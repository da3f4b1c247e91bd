import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import type { AccountSecrets } from "../options";
import { trackPreviousPasswords } from "./passwordHistory";
import { readAccountSecrets } from "./secrets";

const system = (password: string, username = "porpoise"): AccountSecrets["system"] => ({
  username,
  password,
});

test("keeps the names of the agent accounts and tracks each account's previous password separately", async () => {
  const read: AccountSecrets[] = [
    { system: system("1") },
    { system: system("1") },
    { system: system("2", "another"), replication: { username: "r", password: "1" } },
    { system: system("2"), replication: { username: "r", password: "2" } },
  ];
  const directory = createTemporaryDirectory();
  const secrets = trackPreviousPasswords(
    () => Promise.resolve(read.shift() ?? { system: system("3") }),
    directory,
  );
  const expected = (own: string[], replication: string[]) => ({
    system: { ...system(own[0] ?? ""), previousPasswords: own.slice(1) },
    replication: {
      username: "porpoise_repl",
      password: replication[0],
      previousPasswords: replication.slice(1),
    },
  });
  expect([await secrets(), await secrets()]).toEqual([expected(["1"], ["1"]), expected(["1"], ["1"])]);
  expect(await secrets()).toEqual(expected(["2", "1"], ["1"]));
  expect(await secrets()).toEqual(expected(["2", "1"], ["2", "1"]));
  expect(await secrets()).toEqual(expected(["3", "2", "1"], ["3", "2", "1"]));
  const nextAgent = trackPreviousPasswords(() => Promise.resolve({ system: system("2") }), directory);
  expect(await nextAgent()).toEqual(expected(["2", "3", "1"], ["2", "3", "1"]));
});

test("reads root and application passwords byte for byte, and trims names and agent passwords", async () => {
  const directory = createTemporaryDirectory();
  const files = {
    "system/username": "porpoise\n",
    "system/password": "own\n",
    "root/username": "root\n",
    "root/password": "secret0",
    "app/username": "app\n",
    "app/password": "secret1\n",
    "app/database": "app\n",
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  expect(await readAccountSecrets(directory)).toEqual({
    system: { username: "porpoise", password: "own" },
    replication: undefined,
    root: { username: "root", password: "secret0" },
    app: { username: "app", password: "secret1\n", database: "app" },
  });
});
