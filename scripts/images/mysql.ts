import { chownSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { LOCAL_IMAGE_NAMES } from "./names";
import type { CpuArchitecture } from "./architecture";
import { UNUSED_DEBIAN_PATHS, extractDebianRoot } from "./debian";
import { packImageLayer, writeOciLayout } from "./oci";

const MYSQL_ID = 999;

/**
 * The MySQL image contains MySQL 9.7 LTS from Debian sid. Sid keeps no old versions, so the packages cannot
 * be pinned. The image records their versions in /usr/share/porpoise/packages.txt.
 */
export const MYSQL_IMAGE_CONTENTS = {
  suite: "sid",
  packages: [
    "mysql-server-core",
    "mysql-client-core",
    "mysql-server",
    "mysql-client",
    "base-files",
    "bash",
    "ca-certificates",
    "coreutils",
    "dash",
    "findutils",
    "grep",
    "hostname",
    "libc-bin",
    "mawk",
    "procps",
    "sed",
    "tzdata",
    "util-linux",
  ],
  prune: [
    ...UNUSED_DEBIAN_PATHS,
    "usr/share/perl",
    "usr/share/perl5",
    "usr/lib/x86_64-linux-gnu/perl",
    "usr/lib/aarch64-linux-gnu/perl",
    "etc/mysql",
  ],
  users: [{ name: "mysql", id: MYSQL_ID }],
} as const;

const SERIES = "9.7.";

/** The agent needs all of these files, so the build fails if one is missing. */
const REQUIRED_FILES = [
  "usr/sbin/mysqld",
  "usr/bin/mysql",
  "usr/bin/mysqlbinlog",
  "usr/lib/mysql/plugin/semisync_source.so",
  "usr/lib/mysql/plugin/semisync_replica.so",
  "usr/lib/mysql/plugin/mysql_clone.so",
  "usr/lib/mysql/plugin/group_replication.so",
];

/** Builds the MySQL image in `dir` and returns its OCI layout. Needs the network and takes about a minute. */
export async function buildMysqlImage(dir: string, architecture: CpuArchitecture = "amd64"): Promise<string> {
  const root = join(dir, "root");
  const versions = await extractDebianRoot(root, MYSQL_IMAGE_CONTENTS, architecture);
  const missing = REQUIRED_FILES.filter((file) => !existsSync(join(root, file)));
  if (missing.length > 0) throw new Error(`the MySQL image is missing ${missing.join(", ")}`);
  const version = findMysqlPackageVersion(versions);
  if (!version.startsWith(SERIES))
    throw new Error(`Debian now ships MySQL ${version}, but the image needs ${SERIES}x`);
  mkdirSync(join(root, "porpoise"), { recursive: true });
  for (const place of ["run/mysqld", "var/lib/mysql", "var/lib/mysql-files"])
    createMysqlOwnedDir(join(root, place));
  const layer = await packImageLayer(root, join(dir, "layer.tar"));
  rmSync(root, { recursive: true, force: true });
  const config = {
    name: LOCAL_IMAGE_NAMES.mysql,
    architecture,
    user: "999:999",
    env: ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8"],
    cmd: ["mysqld"],
    labels: { "porpoise.dev/mysql-version": version },
  };
  return writeOciLayout(join(dir, "oci"), config, { layers: [layer] });
}

/** Replaces the package's maintainer script. mysqld does not start without its secure_file_priv directory. */
function createMysqlOwnedDir(dir: string): void {
  mkdirSync(dir, { recursive: true, mode: 0o750 });
  chownSync(dir, MYSQL_ID, MYSQL_ID);
}

/** Extracts `9.7.4` from `mysql-server-core 9.7.4-2`. @throws if the package is not in the list. */
export function findMysqlPackageVersion(versions: readonly string[]): string {
  const entry = versions.find((line) => line.startsWith("mysql-server-core "));
  const version = /^mysql-server-core (?:\d+:)?(\d+\.\d+\.\d+)/.exec(entry ?? "")?.[1];
  if (version === undefined) throw new Error("no mysql-server-core among the extracted packages");
  return version;
}
