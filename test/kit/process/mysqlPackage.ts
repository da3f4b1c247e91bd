/**
 * MySQL 9.7 for tests without a container. Debian's package is unpacked into the cache and run with its own
 * dynamic loader, so the host's libraries do not matter. `MYSQL=8.0` selects another series (see
 * condaMysql.ts).
 */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { getSeriesFeatures } from "../../../api/mysql/series";
import { installMissingAptPackages } from "../../../scripts/lib/apt";
import { getBuildCacheDir } from "../../../scripts/lib/directories";
import { ensureCondaMysql, CONDA_MYSQL_VERSIONS } from "./condaMysql";

export const TEST_CACHE_DIRECTORY = getBuildCacheDir();
const ROOTFS = join(TEST_CACHE_DIRECTORY, "mysqld-rootfs");

const SHIPPED_SERIES = "9.7";
export const TESTED_MYSQL_SERIES = process.env["MYSQL"] ?? SHIPPED_SERIES;
export const IS_TESTING_SHIPPED_SERIES = TESTED_MYSQL_SERIES === SHIPPED_SERIES;
export const TESTED_SERIES_FEATURES = getSeriesFeatures(TESTED_MYSQL_SERIES);
/** The full version, such as "9.7.4". */
export const TESTED_MYSQL_VERSION =
  TESTED_SERIES_FEATURES.shippedVersion ?? CONDA_MYSQL_VERSIONS[TESTED_MYSQL_SERIES] ?? TESTED_MYSQL_SERIES;
/** conda-forge builds MySQL without NUMA support, so its builds lack one option of their series. */
export const isOptionInTestedBuild = (option: string): boolean =>
  IS_TESTING_SHIPPED_SERIES || option !== "innodb_numa_interleave";
const LOADER = "ld-linux-x86-64.so.2";

export interface MysqlPackage {
  /** A script that executes mysqld with the package's libraries. mysqld keeps the script's PID. */
  readonly command: string;
  /** The MySQL options that point to the package's directories. */
  readonly config: Readonly<Record<string, string>>;
}

/**
 * Like `prepareMysqlPackage`, but first ensures that the required host tools exist. Call it before entering a
 * namespace without network access.
 */
export async function installMysqlPackage(): Promise<void> {
  if (IS_TESTING_SHIPPED_SERIES) await installMissingAptPackages();
  prepareMysqlPackage();
}

/**
 * Unpacks the package unless it is cached, which takes 10 s and needs root, mmdebstrap and Debian's archive.
 */
export function prepareMysqlPackage(series = TESTED_MYSQL_SERIES): MysqlPackage {
  const { root, share, plugins } = ensurePackageDirectories(series);
  const command = join(
    TEST_CACHE_DIRECTORY,
    `mysqld-as-called${series === SHIPPED_SERIES ? "" : `-${series}`}.sh`,
  );
  const [loader, ...leading] = buildMysqlProgramCommand("usr/sbin/mysqld", series);
  // An encrypted member starts mysqld through a symlink, and mysqld must look for its components next to that
  // link.
  const name = `case "\${CALLED:=$0}" in */mysqld) name=$CALLED;; *) name=${leading.at(-1)};; esac`;
  const line = `${name}\nexec ${loader} --argv0 "$name" ${leading.join(" ")} "$@"`;
  // Replace the script atomically, because other test files may be running it. Its contents never differ.
  const partial = `${command}.${randomUUID()}`;
  writeFileSync(partial, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  renameSync(partial, command);
  return {
    command,
    config: {
      basedir: root,
      lc_messages_dir: share,
      character_sets_dir: join(share, "charsets"),
      plugin_dir: plugins,
      ...(series === SHIPPED_SERIES ? {} : UTF8MB4),
    },
  };
}

/** conda-forge's 8.0 build has a different default character set from Oracle's. */
const UTF8MB4 = { character_set_server: "utf8mb4" };

function ensurePackageDirectories(series: string): {
  readonly root: string;
  readonly share: string;
  readonly plugins: string;
} {
  if (series !== SHIPPED_SERIES) {
    const root = ensureCondaMysql(series, TEST_CACHE_DIRECTORY);
    return { root, share: join(root, "share/mysql"), plugins: join(root, "lib/plugin") };
  }
  if (!existsSync(join(ROOTFS, "usr/sbin/mysqld"))) unpack();
  const root = join(ROOTFS, "usr");
  return { root, share: join(root, "share/mysql"), plugins: join(root, "lib/mysql/plugin") };
}

/** Returns the command that runs a program of the package with the package's libraries. */
export function buildMysqlProgramCommand(
  path: string,
  series = TESTED_MYSQL_SERIES,
): [command: string, ...leading: string[]] {
  // conda-forge's programs find their own libraries, but the wrapper script needs the loader's --argv0.
  if (series !== SHIPPED_SERIES)
    return [`/lib64/${LOADER}`, join(ensureCondaMysql(series, TEST_CACHE_DIRECTORY), "bin", basename(path))];
  const libraries = ["usr/lib/x86_64-linux-gnu", "usr/lib/mysql/private"].map((each) => join(ROOTFS, each));
  const loader = join(ROOTFS, "usr/lib/x86_64-linux-gnu", LOADER);
  return [loader, "--library-path", libraries.join(":"), join(ROOTFS, path)];
}

function unpack(): void {
  mkdirSync(TEST_CACHE_DIRECTORY, { recursive: true });
  const partial = mkdtempSync(join(TEST_CACHE_DIRECTORY, "mysqld-rootfs."));
  const options = ["--variant=extract", '--aptopt=Acquire::Check-Valid-Until "false"'];
  execFileSync("mmdebstrap", [...options, "--include=mysql-server-core", "sid", partial], {
    stdio: "inherit",
  });
  rmSync(ROOTFS, { recursive: true, force: true });
  renameSync(partial, ROOTFS);
}
