/** Finds published claims that do not describe the release that is being built (CONTRIBUTING.md, Releasing). */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The results behind the README's figures and the safety totals, and the commands that measure them. */
export const HEADLINE_RESULTS = {
  "docs/figures/release.json": "make test-release",
  "docs/figures/failover.csv": "make bench-failover",
  "docs/figures/cost.json": "make bench-cost",
} as const;

export function findOutdatedClaims(checkout: string, version: string): string[] {
  const read = (path: string): string =>
    existsSync(join(checkout, path)) ? readFileSync(join(checkout, path), "utf8") : "";
  const isAncestor = (commit: string, of: string): boolean =>
    spawnSync("git", ["merge-base", "--is-ancestor", commit, of], { cwd: checkout }).status === 0;
  const previous = findPreviousRelease(read("CHANGELOG.md"), version);

  function describeCommits(commits: readonly string[]): string[] {
    if (commits.length === 0) return ["names no commit"];
    const unknown = commits.filter((commit) => !isAncestor(commit, "HEAD"));
    const old = commits.filter((commit) => previous && isAncestor(commit, previous.commit));
    return [
      ...(unknown.length > 0 ? [`names commits that are not in the history (${unknown.join(", ")})`] : []),
      ...(old.length > 0 ? [`has results from ${previous?.version} or earlier (${old.join(", ")})`] : []),
    ];
  }

  const figures = Object.entries(HEADLINE_RESULTS).flatMap(([path, command]) =>
    describeCommits(listMeasuredCommits(path, read(path))).map(
      (problem) => `${path} ${problem}. Replace them with the results of: ${command}`,
    ),
  );
  return [...figures, ...checkSecurityPolicy(read("SECURITY.md"), version)];
}

function findPreviousRelease(changelog: string, current: string) {
  return [...changelog.matchAll(/^## \[(.+)\].*\n+Commit ([0-9a-f]+)/gm)]
    .map(([, version = "", commit = ""]) => ({ version, commit }))
    .find(({ version }) => version !== current);
}

/** A hash that ends in "+" had uncommitted changes. It is returned unchanged, so git does not find it. */
function listMeasuredCommits(path: string, text: string): string[] {
  if (path.endsWith(".json"))
    return [...new Set([...text.matchAll(/"commit": *"([^"]*)"/g)].map(([, commit = ""]) => commit))];
  // Quoted cells can contain commas, and are never commits.
  const lines = text
    .replace(/"[^"]*"/g, "")
    .trim()
    .split("\n");
  const [header = [], ...rows] = lines.map((line) => line.split(","));
  return [...new Set(rows.flatMap((cells) => cells[header.indexOf("commit")] ?? []))];
}

function checkSecurityPolicy(policy: string, version: string): string[] {
  const series = `${version.split(".", 2).join(".")}.x`;
  return policy.replaceAll(" ", "").includes(`|${series}|Yes|`)
    ? []
    : [`SECURITY.md does not list ${series} as supported. Update its table.`];
}
