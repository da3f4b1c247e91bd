/** Runs sysbench's oltp_read_write from the host, which reaches pods but not Services. */
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { DEBIAN_LIBRARY_DIRECTORY, DebianPackageSet } from "../debian";

const SYSBENCH = new DebianPackageSet("sysbench", ["sysbench"]);
const DATASET = ["--tables=4", "--table-size=25000"];

type SysbenchTarget = Readonly<Record<"host" | "user" | "password" | "database", string>>;

export const installSysbench = (): Promise<void> => SYSBENCH.install();

/** Returns the report. @throws Error with the output if sysbench fails */
export async function runSysbench(
  target: SysbenchTarget,
  args: readonly string[],
  signal?: AbortSignal,
): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "sysbench-"));
  const login = join(directory, "login");
  const { host, user, password, database } = target;
  const lines = Object.entries({ host, user, password, db: database });
  await writeFile(login, lines.map(([name, value]) => `mysql-${name}=${value}\n`).join(""));
  const [command, ...leading] = SYSBENCH.buildCommand("usr/bin/sysbench");
  const script = SYSBENCH.resolvePath("usr/share/sysbench/oltp_read_write.lua");
  const env = {
    LUA_PATH: SYSBENCH.resolvePath("usr/share/sysbench/?.lua"),
    MARIADB_PLUGIN_DIR: SYSBENCH.resolvePath(`${DEBIAN_LIBRARY_DIRECTORY}/libmariadb3/plugin`),
    // The certificates do not name pod addresses.
    MARIADB_TLS_DISABLE_PEER_VERIFICATION: "1",
  };
  const all = [...leading, script, `--config-file=${login}`, ...DATASET, ...args];
  try {
    return (await promisify(execFile)(command, all, { env, signal })).stdout;
  } catch (cause) {
    const { stdout = "", stderr = "" } = cause as { stdout?: string; stderr?: string };
    throw new Error(`sysbench failed: ${stdout}${stderr}`, { cause });
  } finally {
    await rm(directory, { recursive: true });
  }
}
