import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { findOutdatedClaims, HEADLINE_RESULTS } from "./claims";

const checkout = mkdtempSync(join(tmpdir(), "porpoise-claims-"));
const commits = { older: "", released: "", current: "", abandoned: "" };
const write = (path: string, text: string): void => writeFileSync(join(checkout, path), text);

function git(...args: string[]): string {
  const settings = ["user.name=Test", "user.email=test@example.com", "commit.gpgSign=false"];
  const options = settings.flatMap((setting) => ["-c", setting]);
  return execFileSync("git", [...options, ...args], { cwd: checkout, encoding: "utf8" }).trim();
}

function writeResults(path: string, ...measured: string[]): void {
  const csv = `run,commit\n${measured.map((commit) => `"MEMBERS=3,5",${commit}\n`).join("")}`;
  write(path, path.endsWith(".csv") ? csv : JSON.stringify(measured.map((commit) => ({ commit }))));
}

beforeAll(() => {
  mkdirSync(join(checkout, "docs/figures"), { recursive: true });
  git("init", "--quiet");
  for (const name of ["older", "released", "current", "abandoned"] as const) {
    git("commit", "--allow-empty", "--message", name);
    commits[name] = git("rev-parse", "--short=12", "HEAD");
  }
  git("reset", commits.current);
  write(
    "CHANGELOG.md",
    `## [0.6.0]\n\nCommit ${commits.current}.\n\n## [0.5.0]\n\nCommit ${commits.released}.`,
  );
});
beforeEach(() => {
  write("SECURITY.md", "| 0.6.x   | Yes |");
  for (const path of Object.keys(HEADLINE_RESULTS)) writeResults(path, commits.current);
});
afterAll(() => rmSync(checkout, { recursive: true }));

test("results from after the previous release are accepted", () => {
  expect(findOutdatedClaims(checkout, "0.6.0")).toEqual([]);
});

test.each([
  ["failover.csv", "older", "has results from 0.5.0 or earlier"],
  ["cost.json", "released", "has results from 0.5.0 or earlier"],
  ["release.json", "abandoned", "names commits that are not in the history"],
] as const)("%s is reported if one of its runs used the %s commit", (file, commit, problem) => {
  writeResults(`docs/figures/${file}`, commits.current, commits[commit]);
  expect(findOutdatedClaims(checkout, "0.6.0")).toEqual([
    expect.stringContaining(`${file} ${problem} (${commits[commit]})`),
  ]);
});

test("a missing result and a result of uncommitted code are reported", () => {
  rmSync(join(checkout, "docs/figures/failover.csv"));
  writeResults("docs/figures/cost.json", `${commits.current}+`);
  expect(findOutdatedClaims(checkout, "0.6.0")).toEqual([
    expect.stringContaining("names no commit"),
    expect.stringContaining("not in the history"),
  ]);
});

test("a security policy that does not support the release is reported", () => {
  write("SECURITY.md", "| 0.5.x | Yes |\n| 0.6.x | No |");
  expect(findOutdatedClaims(checkout, "0.6.0")).toEqual([expect.stringContaining("SECURITY.md")]);
});
