/** Checks that a directory contains a complete release of one version. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { load, loadAll } from "js-yaml";

export const SUMS = "SHA256SUMS";

/** Returns the names of a release's files, apart from its images. */
export const fileNames = (version: string) =>
  ({
    manifest: "porpoise.yaml",
    chart: `porpoise-chart-${version}.tgz`,
    /** As `npm pack` names it. */
    package: `porpoise-${version}.tgz`,
    contents: `porpoise-${version}.spdx.json`,
  }) as const;

async function sumOf(file: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(file), hash);
  return hash.digest("hex");
}

/** Writes the checksums in the format of `sha256sum`. */
export async function writeSums(folder: string): Promise<void> {
  const lines: string[] = [];
  for (const name of readdirSync(folder).sort())
    if (name !== SUMS) lines.push(`${await sumOf(join(folder, name))}  ${name}\n`);
  writeFileSync(join(folder, SUMS), lines.join(""));
}

/** An empty result means that the release can be published. */
export async function releaseFaults(folder: string, version: string): Promise<string[]> {
  const names = readdirSync(folder).filter((name) => name !== SUMS);
  const absent = Object.values(fileNames(version)).filter((name) => !names.includes(name));
  if (absent.length > 0) return absent.map((name) => `${name} is missing`);
  const sums = new Map(
    readFileSync(join(folder, SUMS), "utf8")
      .split("\n")
      .map((line) => line.split("  ").reverse() as [name: string, sum: string]),
  );
  const faults: string[] = [];
  for (const name of names)
    if ((await sumOf(join(folder, name))) !== sums.get(name))
      faults.push(`${name} does not match its checksum`);
  const others = new Set([...versionsOfManifest(folder, version), ...versionsOfChart(folder, version)]);
  others.delete(version);
  return [
    ...faults,
    ...[...others].map((other) => `the manifest or chart specifies ${other} instead of ${version}`),
  ];
}

function versionsOfManifest(folder: string, version: string): string[] {
  const objects = loadAll(readFileSync(join(folder, fileNames(version).manifest), "utf8")) as readonly {
    readonly metadata?: { readonly labels?: Readonly<Record<string, string>> };
  }[];
  const versions = objects.flatMap(({ metadata }) => metadata?.labels?.["app.kubernetes.io/version"] ?? []);
  return versions.length > 0 ? versions : ["no version"];
}

function versionsOfChart(folder: string, version: string): string[] {
  const archive = join(folder, fileNames(version).chart);
  const text = execFileSync("tar", ["-xzOf", archive, "porpoise/Chart.yaml"], { encoding: "utf8" });
  const chart = load(text) as { readonly version: string; readonly appVersion: string };
  return [chart.version, chart.appVersion];
}
