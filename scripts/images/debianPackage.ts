import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runHostCommand } from "../lib/run";

/**
 * Downloads and unpacks single packages from a Debian release other than the host's, without installing them.
 */

export const DEBIAN_RELEASE = "trixie";

export interface DebianPackage {
  readonly name: string;
  /** The version that was last tested. */
  readonly version: string;
}

/**
 * Downloads a package, unpacks it into `dir`/files and returns that directory. apt keeps its package lists in
 * `aptStateDir`.
 */
export async function unpackDebianPackage(
  dir: string,
  { name, version }: DebianPackage,
  aptStateDir: string,
): Promise<string> {
  mkdirSync(dir, { recursive: true });
  const apt = await getAptOptions(aptStateDir);
  const download = (what: string): Promise<string> =>
    runHostCommand("apt-get", [...apt, "download", what], { cwd: dir, timeoutMs: 600_000 });
  // The Debian archive keeps only the newest version in each release.
  await download(`${name}=${version}`).catch(() => download(name));
  const files = join(dir, "files");
  await runHostCommand("dpkg-deb", ["-x", join(dir, findDebFile(dir) ?? ""), files]);
  return files;
}

export const findDebFile = (dir: string): string | undefined =>
  readdirSync(dir).find((file) => file.endsWith(".deb"));

const aptOptionsByStateDir = new Map<string, Promise<string[]>>();

/** Returns the apt options that select DEBIAN_RELEASE, regardless of the host's release. */
function getAptOptions(aptStateDir: string): Promise<string[]> {
  const known = aptOptionsByStateDir.get(aptStateDir) ?? downloadPackageLists(aptStateDir);
  aptOptionsByStateDir.set(aptStateDir, known);
  return known;
}

/** Returns the mirror that the host's apt uses. @throws if none is configured. */
async function findDebianMirror(): Promise<string> {
  const sites = (await runHostCommand("apt-get", ["indextargets", "--format", "$(SITE)"])).split("\n");
  const archive = sites.find((site) => site !== "" && !site.includes("security"));
  if (archive === undefined)
    throw new Error("no Debian mirror is configured on this machine; add one to apt's sources");
  return archive;
}

async function downloadPackageLists(aptStateDir: string): Promise<string[]> {
  for (const folder of ["lists/partial", "archives/partial"])
    mkdirSync(join(aptStateDir, folder), { recursive: true });
  const sources = join(aptStateDir, "sources.list");
  const key = "/usr/share/keyrings/debian-archive-keyring.gpg";
  writeFileSync(sources, `deb [signed-by=${key}] ${await findDebianMirror()} ${DEBIAN_RELEASE} main\n`);
  const options = {
    "Dir::Etc::SourceList": sources,
    "Dir::Etc::SourceParts": "/dev/null",
    "Dir::State::Lists": join(aptStateDir, "lists"),
    "Dir::Cache": aptStateDir,
    "Acquire::Check-Valid-Until": "false",
    "Acquire::Languages": "none",
    "APT::Sandbox::User": "root",
  };
  const apt = Object.entries(options).flatMap(([name, value]) => ["-o", `${name}=${value}`]);
  await runHostCommand("apt-get", [...apt, "update"], { timeoutMs: 300_000 });
  return apt;
}
