/**
 * MySQL 9.7 for tests without a container: Debian's package, unpacked into the cache and run by its own
 * dynamic loader, so that the machine's libraries do not matter. `MYSQL=8.0` runs them on another series
 * (condaMysql.ts).
 */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { abilitiesOf } from "../../api/mysql/series";
import { requirePackages } from "../../sandbox/apt";
import { cacheDir } from "../../scripts/lib/directories";
import { condaMysql, PATCHES } from "./condaMysql";

export const CACHE = cacheDir();
const ROOTFS = join(CACHE, "mysqld-rootfs");

const SHIPPED = "9.7";
/** What the tests run on. */
export const TESTED_SERIES = process.env["MYSQL"] ?? SHIPPED;
export const IS_SHIPPED = TESTED_SERIES === SHIPPED;
/** Its row of the table of series. */
export const TESTED = abilitiesOf(TESTED_SERIES);
/** "9.7.4" */
export const TESTED_VERSION = TESTED.shipped ?? PATCHES[TESTED_SERIES] ?? TESTED_SERIES;
/** Whether the tested build has this option of its series: conda-forge builds without one. */
export const isBuiltIn = (option: string): boolean => IS_SHIPPED || option !== "innodb_numa_interleave";
const LOADER = "ld-linux-x86-64.so.2";

export interface MysqlPackage {
  /** Starts mysqld with this machine's kernel and the package's libraries; the process is mysqld itself. */
  readonly command: string;
  /** Options that name the package's own files. */
  readonly config: Readonly<Record<string, string>>;
}

/**
 * As `mysqlPackage`, on a machine that may have none of what that needs; before a process enters a namespace
 * without a network.
 */
export async function installMysqlPackage(): Promise<void> {
  if (IS_SHIPPED) await requirePackages();
  mysqlPackage();
}

/** Finds the unpacked package or makes it (10 s, needs root, mmdebstrap and Debian's archive). */
export function mysqlPackage(series = TESTED_SERIES): MysqlPackage {
  const { root, share, plugins } = files(series);
  const command = join(CACHE, `mysqld-as-called${series === SHIPPED ? "" : `-${series}`}.sh`);
  const [loader, ...leading] = program("usr/sbin/mysqld", series);
  // Called by a link, as an encrypted member's mysqld is, it looks for its components beside that.
  const name = `case "\${CALLED:=$0}" in */mysqld) name=$CALLED;; *) name=${leading.at(-1)};; esac`;
  const line = `${name}\nexec ${loader} --argv0 "$name" ${leading.join(" ")} "$@"`;
  // The same text every time, renamed into place: other test files may start it at this moment.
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
      ...(series === SHIPPED ? {} : UTF8MB4),
    },
  };
}

/** conda-forge has built 8.0 with another default than its makers. */
const UTF8MB4 = { character_set_server: "utf8mb4" };

function files(series: string): { readonly root: string; readonly share: string; readonly plugins: string } {
  if (series !== SHIPPED) {
    const root = condaMysql(series, CACHE);
    return { root, share: join(root, "share/mysql"), plugins: join(root, "lib/plugin") };
  }
  if (!existsSync(join(ROOTFS, "usr/sbin/mysqld"))) unpack();
  const root = join(ROOTFS, "usr");
  return { root, share: join(root, "share/mysql"), plugins: join(root, "lib/mysql/plugin") };
}

/** A program of the package, with the package's libraries: what to execute and its first arguments. */
export function program(path: string, series = TESTED_SERIES): [command: string, ...leading: string[]] {
  // These find their libraries themselves, but a script needs the loader to name them otherwise.
  if (series !== SHIPPED) return [`/lib64/${LOADER}`, join(condaMysql(series, CACHE), "bin", basename(path))];
  const libraries = ["usr/lib/x86_64-linux-gnu", "usr/lib/mysql/private"].map((each) => join(ROOTFS, each));
  const loader = join(ROOTFS, "usr/lib/x86_64-linux-gnu", LOADER);
  return [loader, "--library-path", libraries.join(":"), join(ROOTFS, path)];
}

function unpack(): void {
  mkdirSync(CACHE, { recursive: true });
  const partial = mkdtempSync(join(CACHE, "mysqld-rootfs."));
  const options = ["--variant=extract", '--aptopt=Acquire::Check-Valid-Until "false"'];
  execFileSync("mmdebstrap", [...options, "--include=mysql-server-core", "sid", partial], {
    stdio: "inherit",
  });
  rmSync(ROOTFS, { recursive: true, force: true });
  renameSync(partial, ROOTFS);
}
