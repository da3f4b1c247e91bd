/**
 * Applications from Debian's archive, unpacked into the cache when they are first needed. None of their files
 * is in this repository, and nothing is installed on this machine.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  findDebFile,
  DEBIAN_RELEASE,
  unpackDebianPackage,
  type DebianPackage,
} from "../../../scripts/images/debianPackage";
import { extractDebianRoot, type DebianRootSpec } from "../../../scripts/images/debian";
import { runHostCommand } from "../../../scripts/lib/run";
import { TEST_CACHE_DIRECTORY } from "../process/mysqlPackage";

const HOME = join(TEST_CACHE_DIRECTORY, "applications");

/** Unpacks the packages and their dependencies into a root file system for `chroot`, and returns its path. */
export async function prepareDebianChroot(
  name: string,
  packages: readonly string[],
  suite: DebianRootSpec["suite"] = DEBIAN_RELEASE,
): Promise<string> {
  const dir = join(HOME, `root-${name}`);
  const requested = `${suite} ${packages.join(" ")}\n`;
  const markerFile = `${dir}.made`;
  if (existsSync(markerFile) && readFileSync(markerFile, "utf8") === requested) return dir;
  await extractDebianRoot(dir, { suite, packages, prune: ["usr/share/doc", "usr/share/man"], users: [] });
  for (const folder of ["tmp", "dev", "run", "var/log"]) mkdirSync(join(dir, folder), { recursive: true });
  writeFileSync(markerFile, requested);
  return dir;
}

/** Fetches a Java library (`group:name:version`) with the host's Maven and returns the path of the JAR. */
export async function fetchMavenJar(artifact: string): Promise<string> {
  const folder = join(HOME, "java");
  const file = join(folder, `${artifact.split(":").slice(1).join("-")}.jar`);
  const copy = ["dependency:copy", `-Dartifact=${artifact}`, `-DoutputDirectory=${folder}`];
  if (!existsSync(file))
    await runHostCommand("mvn", ["--batch-mode", "--quiet", ...copy], { timeoutMs: 600_000 });
  return file;
}

/** Unpacks one package without its dependencies, and returns its directory and version. */
export async function fetchSingleDebianPackage(
  requested: DebianPackage,
): Promise<{ dir: string; version: string }> {
  const home = join(HOME, "packages", requested.name);
  const dir = join(home, "files");
  if (!existsSync(dir)) await unpackDebianPackage(home, requested, join(HOME, "apt"));
  const version = (findDebFile(home) ?? "").split("_")[1] ?? "";
  return { dir, version: version.replaceAll("%3a", ":") };
}
