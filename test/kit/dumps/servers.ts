/**
 * Third-party servers and dump tools for `record.ts`: Debian packages, and older MySQL versions from npm and
 * Maven. They run in chroots in the cache, so nothing is installed on the host.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { createConnection, type Connection } from "mysql2/promise";
import { UNUSED_DEBIAN_PATHS, extractDebianRoot, type DebianRootSpec } from "../../../scripts/images/debian";
import { runHostCommand } from "../../../scripts/lib/run";
import { waitUntil } from "../waits";
import { TEST_CACHE_DIRECTORY } from "../process/mysqlPackage";

const TOOLS = ["bash", "coreutils", "dash", "grep", "hostname", "sed"];

const CHROOTS = {
  bookworm: { suite: "bookworm", packages: [...TOOLS, "mariadb-server-core", "mariadb-client"] },
  trixie: { suite: "trixie", packages: [...TOOLS, "mariadb-server-core", "mariadb-client"] },
  mariadb: { suite: "sid", packages: [...TOOLS, "mariadb-server-core", "mariadb-client", "mydumper"] },
  mysql: { suite: "sid", packages: [...TOOLS, "mysql-server-core", "mysql-client-core", "mydumper"] },
} as const satisfies Record<string, Pick<DebianRootSpec, "suite" | "packages">>;

export type DumpChrootName = keyof typeof CHROOTS;

/** Returns the chroot's path. Creating it takes about 30 s and needs the Debian archive. */
export async function ensureDumpChroot(name: DumpChrootName): Promise<string> {
  const root = join(TEST_CACHE_DIRECTORY, "dumps", name);
  if (existsSync(root)) return root;
  const partial = `${root}.${process.pid}`;
  await extractDebianRoot(partial, { ...CHROOTS[name], prune: UNUSED_DEBIAN_PATHS, users: [] });
  for (const directory of ["dev", "tmp", "run/mysqld"])
    await mkdir(join(partial, directory), { recursive: true });
  if (!existsSync(join(partial, "dev/null")))
    await runHostCommand("mknod", ["-m", "666", join(partial, "dev/null"), "c", "1", "3"]);
  await rename(partial, root);
  await rm(`${partial}.packages`);
  return root;
}

/** The commands that initialise and run a server. `DATA` is a placeholder for the data directory. */
export interface DumpServerCommands {
  readonly chroot: DumpChrootName;
  readonly initialise: readonly string[];
  readonly serve: readonly string[];
}

/** Enables GTIDs, which add statements to dumps. `environment` is a command prefix. */
export function buildMysqlServerCommands(
  mysqld: string,
  environment: readonly string[] = [],
): DumpServerCommands {
  const home = mysqld.replace(/\/s?bin\/mysqld$/, "");
  const options = [
    ...environment,
    mysqld,
    "--no-defaults",
    "--user=root",
    `--basedir=${home}`,
    "--datadir=DATA",
  ];
  const gtids = ["--log-bin", "--server-id=1", "--gtid-mode=ON", "--enforce-gtid-consistency=ON"];
  const serve = [
    ...options,
    ...gtids,
    "--skip-networking",
    "--secure-file-priv=",
    "--innodb-buffer-pool-size=32M",
  ];
  return { chroot: "mysql", initialise: [...options, "--initialize-insecure", "--secure-file-priv="], serve };
}

export function buildMariadbServerCommands(chroot: DumpChrootName): DumpServerCommands {
  const options = ["--no-defaults", "--user=root", "--datadir=DATA"];
  return {
    chroot,
    initialise: [
      "mariadb-install-db",
      ...options,
      "--auth-root-authentication-method=normal",
      "--skip-test-db",
      "--force",
    ],
    serve: ["/usr/sbin/mariadbd", ...options, "--skip-networking"],
  };
}

/** A server with a temporary data directory, reachable only by its socket. root has no password. */
export class DumpSourceServer {
  private constructor(
    private readonly chrootPath: string,
    /** The path inside the chroot. */
    readonly directory: string,
    private readonly process: ChildProcess,
  ) {}

  static async start({ chroot: name, initialise, serve }: DumpServerCommands): Promise<DumpSourceServer> {
    const root = await ensureDumpChroot(name);
    const directory = (await mkdtemp(join(root, "tmp/server-"))).slice(root.length);
    const substituteDataDirectory = (args: readonly string[]): string[] =>
      args.map((arg) => arg.replace("DATA", `${directory}/data`));
    await runHostCommand("chroot", [root, ...substituteDataDirectory(initialise)], { timeoutMs: 120_000 });
    const own = [`--socket=${directory}/s`, `--pid-file=${directory}/pid`, `--log-error=${directory}/log`];
    const process = spawn("chroot", [root, ...substituteDataDirectory(serve), ...own], { stdio: "ignore" });
    const server = new DumpSourceServer(root, directory, process);
    await waitUntil(`${name}'s server`, async () => {
      (await server.connect()).destroy();
      return true;
    });
    return server;
  }

  /** The socket's path on the host. */
  get socket(): string {
    return join(this.chrootPath, this.directory, "s");
  }

  connect(database?: string): Promise<Connection> {
    return createConnection({ socketPath: this.socket, user: "root", database });
  }

  /** The host path of the `OUTPUT` placeholder. */
  get outputPath(): string {
    return join(this.chrootPath, this.directory, "output");
  }

  /**
   * Runs a client in the chroot and returns its output. `SOCKET` is a placeholder for the server's socket.
   */
  async runClient(command: readonly string[]): Promise<Buffer> {
    const { directory } = this;
    const args = command.map((arg) =>
      arg.replace("SOCKET", `${directory}/s`).replace("OUTPUT", `${directory}/output`),
    );
    const child = spawn("chroot", [this.chrootPath, ...args], { stdio: ["ignore", "pipe", "inherit"] });
    const chunks: Buffer[] = [];
    child.stdout.on("data", (chunk: Buffer) => chunks.push(chunk));
    const code = await new Promise((resolve) => child.once("close", resolve));
    if (code !== 0) throw new Error(`${command.join(" ")}: exit ${String(code)}`);
    return Buffer.concat(chunks);
  }

  async close(): Promise<void> {
    const exited = new Promise((resolve) => this.process.once("exit", resolve));
    this.process.kill("SIGKILL");
    await exited;
    await rm(join(this.chrootPath, this.directory), { recursive: true });
  }
}
