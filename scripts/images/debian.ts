import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { runHostCommand, tryHostCommandSync } from "../lib/run";
import { CPU_ARCHITECTURES, type CpuArchitecture } from "./architecture";

/** Builds root file systems from Debian packages without running their maintainer scripts. */

export interface DebianRootSpec {
  readonly suite: "sid" | "trixie" | "bookworm";
  readonly packages: readonly string[];
  /** Paths to delete after extraction, relative to the root. */
  readonly prune: readonly string[];
  readonly users: readonly { readonly name: string; readonly id: number }[];
}

/** Documentation and other files that Porpoise's containers never read. */
export const UNUSED_DEBIAN_PATHS = [
  "usr/share/doc",
  "usr/share/man",
  "usr/share/info",
  "usr/share/locale",
  "usr/share/lintian",
  "usr/share/bash-completion",
  "usr/share/zsh",
  "usr/share/bug",
  "usr/share/gcc",
  "usr/share/gdb",
  "usr/lib/systemd",
  "usr/lib/udev",
  "var/cache",
  "var/log",
];

/** The values that apt treats as false (see apt.conf(5)). */
const APT_FALSE = /^(no|false|without|off|disable|0)$/;

/**
 * Accepts expired package lists only if the host's apt does, as it must with a frozen mirror. Elsewhere,
 * expired lists could hide security fixes. `checkValidUntil` is the host's Acquire::Check-Valid-Until
 * setting.
 */
export const buildAptValidityOptions = (checkValidUntil = ""): string[] =>
  APT_FALSE.test(checkValidUntil.trim()) ? [`--aptopt=Acquire::Check-Valid-Until "false"`] : [];

const readCheckValidUntil = (): string | undefined =>
  tryHostCommandSync("apt-config", ["dump", "--format", "%v", "Acquire::Check-Valid-Until"]);

/**
 * Extracts packages and their dependencies, and returns `name version` for each. Needs the network and takes
 * about a minute.
 */
export async function extractDebianRoot(
  dir: string,
  debian: DebianRootSpec,
  architecture: CpuArchitecture = "amd64",
): Promise<string[]> {
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dirname(dir), { recursive: true });
  const list = `${dir}.packages`;
  await runHostCommand(
    "mmdebstrap",
    [
      "--quiet",
      "--variant=extract",
      `--architectures=${architecture}`,
      ...buildAptValidityOptions(readCheckValidUntil()),
      `--extract-hook=ls "$1/var/cache/apt/archives" > ${list}`,
      `--include=${debian.packages.join(",")}`,
      debian.suite,
      dir,
    ],
    { timeoutMs: 1_200_000 },
  );
  const versions = parseDebFileNames(readFileSync(list, "utf8"));
  for (const path of debian.prune) rmSync(join(dir, path), { recursive: true, force: true });
  linkUsr(dir, CPU_ARCHITECTURES[architecture].loader);
  writeUsers(dir, debian.users);
  bundleCertificates(dir);
  const record = join(dir, "usr/share/porpoise/packages.txt");
  mkdirSync(dirname(record), { recursive: true });
  writeFileSync(record, `${versions.join("\n")}\n`);
  return versions;
}

/**
 * Parses file names such as `libc6_2.36-9_amd64.deb` into `name version`. `%3a` is the colon after an epoch.
 */
export function parseDebFileNames(listing: string): string[] {
  return listing
    .split("\n")
    .filter((file) => file.endsWith(".deb"))
    .map((file) => file.split("_"))
    .map(([name = "", version = ""]) => `${name} ${version.replaceAll("%3a", ":")}`)
    .sort();
}

/**
 * Adds the merged-/usr links that mmdebstrap's `extract` variant omits. Executables need them to find the
 * loader.
 */
function linkUsr(dir: string, loader: string): void {
  for (const name of ["bin", "sbin", "lib", "lib64"]) {
    const path = join(dir, name);
    const target = join("usr", name);
    mkdirSync(join(dir, target), { recursive: true });
    if (!exists(path)) symlinkSync(target, path);
  }
  if (!existsSync(join(dir, loader)))
    throw new Error(`the root file system ${dir} is missing the dynamic loader ${loader}`);
}

function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

function writeUsers(dir: string, users: DebianRootSpec["users"]): void {
  const all = [{ name: "root", id: 0 }, ...users, { name: "nobody", id: 65534 }];
  const passwd = all.map(({ name, id }) => `${name}:x:${id}:${id}:${name}:/:/usr/sbin/nologin\n`).join("");
  writeFileSync(join(dir, "etc/passwd"), passwd);
  writeFileSync(join(dir, "etc/group"), all.map(({ name, id }) => `${name}:x:${id}:\n`).join(""));
}

/** Builds the CA bundle, as the maintainer script of ca-certificates would. */
function bundleCertificates(dir: string): void {
  const from = join(dir, "usr/share/ca-certificates/mozilla");
  if (!existsSync(from)) return;
  const bundle = readdirSync(from).map((file) => readFileSync(join(from, file), "utf8"));
  mkdirSync(join(dir, "etc/ssl/certs"), { recursive: true });
  writeFileSync(join(dir, "etc/ssl/certs/ca-certificates.crt"), bundle.join(""));
}
