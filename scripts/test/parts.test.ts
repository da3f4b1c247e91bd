import { spawnSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import config from "../../vitest.config";
import { partsOf, spelling } from "./parts";
import { ROOT } from "./run";
import { seriesFiles } from "./series";

const namesOf = (command: string): readonly string[] =>
  partsOf(command)
    .flat()
    .map(({ name }) => name);

test("every project of vitest is run by `make test` or `make long`", () => {
  const projects = (config.test?.projects ?? []).flatMap((project) =>
    typeof project === "object" && "test" in project ? [project.test?.name] : [],
  );
  expect(projects).toHaveLength(9);
  expect([...namesOf("test"), ...namesOf("long")]).toEqual(expect.arrayContaining(projects));
});

test("the files of `make series` are there", () => {
  const files = [...seriesFiles("process"), ...seriesFiles("process-long")];
  expect(files.filter((file) => !existsSync(join(ROOT, file)))).toEqual([]);
});

test("an unknown command is told the known ones", () => {
  expect(() => partsOf("everything")).toThrow(/^one of test, check, .*; got everything$/);
});

const globs = new Map(
  (config.test?.projects ?? []).flatMap((project) =>
    typeof project === "object" && "test" in project
      ? [[project.test?.name, project.test?.include ?? []] as const]
      : [],
  ),
);

test("what docs/testing.md says to run for a change is there, in the project that it names", () => {
  const page = readFileSync(join(ROOT, "docs/testing.md"), "utf8");
  const commands = [...page.matchAll(/`vitest ([a-z][a-z0-9-]*) ([^`]+)`/g)];
  expect(commands.length).toBeGreaterThan(20);
  const gone = commands.flatMap(([, project = "", words = ""]) => {
    const files = globSync([...(globs.get(project) ?? [])], { cwd: ROOT }).map((path) => path.toLowerCase());
    return words
      .split(" ")
      .filter((word) => !files.some((path) => path.includes(word.toLowerCase())))
      .map((word) => `${project} ${word}`);
  });
  expect(gone).toEqual([]);
});

test("a misspelt word is told with its line and what to do with a right one; code is not read", () => {
  const page = "docs/testing.md";
  const [command, ...args] = spelling(`stdin://${page}`);
  const input = "A mysqld replicates.\nAnohter colour, `anohter`.\n\n```sh\nanohter\n```\n";
  expect(spawnSync(command, args, { cwd: ROOT, input, encoding: "utf8" }).stdout).toBe(
    `${page}:2 Anohter: misspelt? If it is right, add it to "words" of cspell.json, by the alphabet\n`,
  );
});

test("our own words are sorted, and no dictionary comes from elsewhere", () => {
  const text = readFileSync(join(ROOT, "cspell.json"), "utf8");
  const { words } = JSON.parse(text) as { words: string[] };
  expect(words).toEqual([...new Set(words)].sort());
  expect(text).not.toMatch(/https?:|"import"|"dictionaryDefinitions"/);
});
