import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../../test/kit/temporaryDirectory";
import { reconcileSchemaDirectories } from "./localChecks";

test.each([
  {
    name: "MySQL's own directories",
    schemas: ["app"],
    found: ["#clone", "app", "lost+found"],
    matches: true,
  },
  {
    name: "encoded names",
    schemas: ["a-b", "é1", "con"],
    found: ["a@002db", "@0p1", "con@@@"],
    matches: true,
  },
  { name: "a lost directory", schemas: ["app", "new"], found: ["app"], matches: false },
  { name: "an empty leftover", schemas: ["app"], found: ["app", "old"], matches: true, removed: 1 },
  { name: "a leftover with contents", schemas: ["app"], found: ["app", "old/table"], matches: false },
  { name: "an ambiguous leftover", schemas: ["a-b"], found: ["a@002db", "a@002eb"], matches: false },
])(
  "database directories are compared with the dictionary: $name",
  async ({ schemas, found, matches, removed = 0 }) => {
    const datadir = createTemporaryDirectory();
    for (const name of found) await mkdir(join(datadir, name), { recursive: true });
    expect(await reconcileSchemaDirectories(datadir, schemas)).toBe(matches);
    expect(await readdir(datadir)).toHaveLength(found.length - removed);
  },
);
