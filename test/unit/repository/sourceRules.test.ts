/** Rules for the source text that no linter checks. The import rules are in .dependency-cruiser.cjs. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(__dirname, "../../..");
const listFiles = (pattern) =>
  execFileSync("git", ["ls-files", "-co", "--exclude-standard", pattern], { cwd: ROOT, encoding: "utf8" })
    .trim()
    .split("\n");

const sources = listFiles("*.ts").filter(
  (path) => !path.includes("/generated/") && path !== relative(ROOT, __filename),
);
const shipped = sources.filter((path) => !path.endsWith(".test.ts") && !path.startsWith("test/"));
const readText = (path) => readFileSync(join(ROOT, path), "utf8");
const readCode = (path) => readText(path).replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, "");

function findMatches(paths, pattern, read = readCode) {
  expect(paths).not.toEqual([]);
  return paths.flatMap((path) => (read(path).match(pattern) ?? []).map((match) => `${path}: ${match}`));
}

test("only the members module of the controller compares roles and terms to find the primary", () => {
  // Terms in the status and in a slice's annotation are only displayed.
  const displayed = "status|previous|after|\\w*ANNOTATIONS?";
  const patterns = [
    /\brole\s*[!=]==\s*"primary"|"primary"\s*[!=]==\s*[\w.?]*\brole\b/g,
    new RegExp(`(?<!\\.|\\b(?:${displayed})\\??)\\.term\\b`, "g"),
    // { name, term }: MemberStatus, ({ term }) => …, const { term } = member
    /\{(?:[^{}]*,)?\s*term\s*(?:[,=][^{}]*)?\}\s*(?:[:)]|=(?!\s*cluster\.status\b))/g,
  ];
  const paths = shipped.filter((path) => /^capabilities\/(?!core\/cluster\/members\/)/.test(path));
  expect(patterns.flatMap((pattern) => findMatches(paths, pattern))).toEqual([]);
});

test("the consensus cores use no clock, randomness or asynchronous code", () => {
  const impure = /\b(await|async|Date|Math\.random|setTimeout|setInterval|performance)\b|\bprocess\./g;
  const paths = shipped.filter((path) => /^agent\/(raft|group)\/core\//.test(path));
  expect(findMatches(paths, impure)).toEqual([]);
});

test("the name of each error equals its class name", () => {
  expect(findMatches(shipped, /class (\w+) extends \w*Error\b[^}]*?this\.name = "(?!\1")/g)).toEqual([]);
});

// Without it, the command would act on a cluster of the same name in the reader's current namespace.
test("each command that the controller or admission prints for an object names its namespace", () => {
  const paths = shipped.filter((path) => /^(api|capabilities|webhooks)\//.test(path));
  const commands = findMatches(paths, /kubectl [a-z][^`"\n.]*\$\{[^`\n]*/g);
  // By convention, `target` holds a name and its namespace.
  const isUnambiguous = / -n \$\{|\$\{target\}|kubectl \w+ (node|storageclass) /;
  expect(commands).not.toEqual([]);
  expect(commands.filter((command) => !isUnambiguous.test(command))).toEqual([]);
});

test("the source has no unfinished work, suppressed type errors or disabled tests", () => {
  const markers =
    /\b(TODO|FIXME|XXX|HACK)\b|@ts-(ignore|expect-error|nocheck)|\b(describe|test|it)\.(only|skip|todo)\b/g;
  expect(findMatches(sources, markers, readText)).toEqual([]);
});

test("the CRDs use no YAML merge keys, whose overrides a strict parser rejects as duplicates", () => {
  expect(findMatches(listFiles("crds"), /<<:/g, readText)).toEqual([]);
});
