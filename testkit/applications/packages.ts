/**
 * Applications from Debian's archive, unpacked into the cache when they are first needed. None of their files
 * is in this repository, and nothing is installed on this machine.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { packageFile, RELEASE, unpackPackage, type Package } from "../../images/archive";
import { extractDebian, type Debian } from "../../images/debian";
import { run } from "../../sandbox/run";
import { CACHE } from "../process/mysqlPackage";

const HOME = join(CACHE, "applications");

/** Unpacks the packages and their dependencies into a root file system for `chroot`, and returns its path. */
export async function rootOf(
  name: string,
  packages: readonly string[],
  suite: Debian["suite"] = RELEASE,
): Promise<string> {
  const dir = join(HOME, `root-${name}`);
  const wanted = `${suite} ${packages.join(" ")}\n`;
  const made = `${dir}.made`;
  if (existsSync(made) && readFileSync(made, "utf8") === wanted) return dir;
  await extractDebian(dir, { suite, packages, prune: ["usr/share/doc", "usr/share/man"], users: [] });
  for (const folder of ["tmp", "dev", "run", "var/log"]) mkdirSync(join(dir, folder), { recursive: true });
  writeFileSync(made, wanted);
  return dir;
}

/** Fetches a Java library (`group:name:version`) with the host's Maven and returns the path of the JAR. */
export async function jarOf(artifact: string): Promise<string> {
  const folder = join(HOME, "java");
  const file = join(folder, `${artifact.split(":").slice(1).join("-")}.jar`);
  const copy = ["dependency:copy", `-Dartifact=${artifact}`, `-DoutputDirectory=${folder}`];
  if (!existsSync(file)) await run("mvn", ["--batch-mode", "--quiet", ...copy], { timeoutMs: 600_000 });
  return file;
}

/** Unpacks one package without its dependencies, and returns its directory and version. */
export async function unpacked(wanted: Package): Promise<{ dir: string; version: string }> {
  const home = join(HOME, "packages", wanted.name);
  const dir = join(home, "files");
  if (!existsSync(dir)) await unpackPackage(home, wanted, join(HOME, "apt"));
  const version = (packageFile(home) ?? "").split("_")[1] ?? "";
  return { dir, version: version.replaceAll("%3a", ":") };
}
