/** Runs sysbench's oltp_read_write against an IP address. */
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { DEBIAN_LIBRARY_DIRECTORY, DebianPackageSet } from "../debian";

const SYSBENCH = new DebianPackageSet("sysbench", ["sysbench"]);
const DATASET = ["--tables=4", "--table-size=25000"];

type SysbenchTarget = Readonly<Record<"host" | "user" | "password" | "database", string>> & {
  /** sysbench uses TLS only with a client certificate, and then verifies the server's name. */
  readonly tls?: { readonly serverName: string; readonly clientSecret: Readonly<Record<string, string>> };
};

/** sysbench reads these files from its working directory. */
const TLS_FILES = { "ca.crt": "cacert.pem", "tls.crt": "client-cert.pem", "tls.key": "client-key.pem" };
const BIND_HOSTS_FILE = 'mount --bind hosts /etc/hosts && exec "$@"';
const WITH_OWN_HOSTS_FILE = ["unshare", "--mount", "sh", "-c", BIND_HOSTS_FILE, "sh"] as const;

export const installSysbench = (): Promise<void> => SYSBENCH.install();

/** Returns the report. @throws Error with the output if sysbench fails */
export async function runSysbench(
  target: SysbenchTarget,
  args: readonly string[],
  signal?: AbortSignal,
): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "sysbench-"));
  const login = join(directory, "login");
  const { host, user, password, database, tls } = target;
  const lines = Object.entries({ host: tls?.serverName ?? host, user, password, db: database });
  await writeFile(login, lines.map(([name, value]) => `mysql-${name}=${value}\n`).join(""));
  if (tls) {
    await writeFile(join(directory, "hosts"), `${host} ${tls.serverName}\n`);
    for (const [key, file] of Object.entries(TLS_FILES))
      await writeFile(join(directory, file), tls.clientSecret[key] ?? "");
  }
  const sysbench = SYSBENCH.buildCommand("usr/bin/sysbench");
  const [command, ...leading] = tls ? [...WITH_OWN_HOSTS_FILE, ...sysbench] : sysbench;
  const script = SYSBENCH.resolvePath("usr/share/sysbench/oltp_read_write.lua");
  const env = {
    PATH: process.env["PATH"],
    LUA_PATH: SYSBENCH.resolvePath("usr/share/sysbench/?.lua"),
    MARIADB_PLUGIN_DIR: SYSBENCH.resolvePath(`${DEBIAN_LIBRARY_DIRECTORY}/libmariadb3/plugin`),
    // The certificates do not name pod addresses.
    MARIADB_TLS_DISABLE_PEER_VERIFICATION: "1",
  };
  const all = [
    ...leading,
    script,
    `--config-file=${login}`,
    `--mysql-ssl=${tls ? "on" : "off"}`,
    ...DATASET,
    ...args,
  ];
  try {
    return (await promisify(execFile)(command, all, { cwd: directory, env, signal })).stdout;
  } catch (cause) {
    const { stdout = "", stderr = "" } = cause as { stdout?: string; stderr?: string };
    throw new Error(`sysbench failed: ${stdout}${stderr}`, { cause });
  } finally {
    await rm(directory, { recursive: true });
  }
}
