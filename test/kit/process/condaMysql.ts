/**
 * Installs conda-forge's builds of the MySQL series that Debian lacks, for tests run with `MYSQL=8.0` or
 * `MYSQL=8.4`. Unlike sandbox/conda.ts, this is synchronous and also installs dependencies.
 */
import { execFileSync } from "node:child_process";
import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

/** The latest patch release of each series on conda-forge. */
export const CONDA_MYSQL_VERSIONS: Readonly<Record<string, string>> = { "8.0": "8.0.33", "8.4": "8.4.2" };

/** Returns the installation directory of the series in `cache`, installing it first if necessary. */
export function ensureCondaMysql(series: string, cache: string): string {
  const patch = CONDA_MYSQL_VERSIONS[series];
  if (patch === undefined)
    throw new Error(
      `MYSQL=${series} is not supported: use ${Object.keys(CONDA_MYSQL_VERSIONS).join(" or ")}, or unset it for 9.7`,
    );
  const folder = join(cache, `mysql-${patch}`);
  if (!existsSync(folder)) install(patch, [`mysql-server=${patch}`, `mysql-client=${patch}`], folder);
  return folder;
}

/** Returns the directory of MySQL 5.7.20, whose TLS library (yaSSL) supports nothing newer than TLS 1.1. */
export function ensureMysqlWithLegacyTls(cache: string): string {
  const folder = join(cache, "mysql-5.7.20");
  if (!existsSync(folder)) install("5.7.20", ["mysql=5.7.20"], folder);
  return folder;
}

function install(patch: string, packages: readonly string[], folder: string): void {
  const partial = `${folder}.${process.pid}`;
  const args = ["create", "--yes", "--quiet", "--prefix", partial, "--channel", "conda-forge", ...packages];
  try {
    execFileSync("micromamba", args, { stdio: ["ignore", "ignore", "inherit"] });
  } catch (error) {
    rmSync(partial, { recursive: true, force: true });
    throw new Error(`failed to install MySQL ${patch} from conda-forge: check that micromamba is installed`, {
      cause: error,
    });
  }
  renameSync(partial, folder);
}
