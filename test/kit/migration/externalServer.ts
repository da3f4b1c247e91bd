/** An external MySQL server on loopback, with TLS and otherwise default settings, so without GTIDs. */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { cp, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Connection } from "mysql2/promise";
import { createTestCa, writeCertificates } from "../certificates";
import { ensureMysqlWithLegacyTls } from "../process/condaMysql";
import { prepareMysqlPackage, TEST_CACHE_DIRECTORY } from "../process/mysqlPackage";
import { waitUntil } from "../waits";
import { installMysql57 } from "../dumps/legacyMysql";
import { buildMariadbServerCommands, ensureDumpChroot, type DumpChrootName } from "../dumps/servers";
import { openConnection } from "../process/query";

/** The Debian releases with MariaDB 10.11 and 11.8. */
const MARIADB_CHROOTS: Readonly<Record<string, DumpChrootName>> = {
  mariadb: "bookworm",
  "mariadb-11": "trixie",
};

interface ExternalTestServerOptions {
  readonly directory: string;
  readonly port: number;
  /** Defaults to true. */
  readonly tls?: boolean;
  readonly options?: readonly string[];
  /** Options that the initialisation of the data directory needs too. */
  readonly initialOptions?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Returns the server command and its path options. */
async function resolveServerCommand(
  series: string,
): Promise<{ readonly command: string[]; readonly options: string[] }> {
  if (series === "5.7.20") {
    const home = ensureMysqlWithLegacyTls(TEST_CACHE_DIRECTORY);
    return {
      command: [join(home, "bin/mysqld")],
      options: [`--basedir=${home}`, `--lc-messages-dir=${join(home, "share/mysql")}`],
    };
  }
  const chroot = MARIADB_CHROOTS[series];
  if (chroot) {
    const root = await ensureDumpChroot(chroot);
    const libraries = ["lib", "usr/lib"].map((each) => join(root, each, "x86_64-linux-gnu"));
    const loader = [join(libraries[0] ?? "", "ld-linux-x86-64.so.2"), "--library-path", libraries.join(":")];
    return {
      command: [...loader, join(root, "usr/sbin/mariadbd")],
      options: [`--basedir=${join(root, "usr")}`],
    };
  }
  if (series !== "5.7") {
    const { command, config } = prepareMysqlPackage(series);
    const options = Object.entries(config).map(([name, value]) => `--${name}=${value}`);
    return {
      command: [command],
      options: [...options, "--loose-mysqlx=0", "--innodb-redo-log-capacity=16M"],
    };
  }
  const root = await ensureDumpChroot("mysql");
  const [home, libraries] = [await installMysql57(root), join(root, "usr/lib/x86_64-linux-gnu")];
  const loader = [join(libraries, "ld-linux-x86-64.so.2"), "--library-path", libraries];
  return { command: [...loader, join(home, "bin/mysqld")], options: [`--basedir=${home}`] };
}

/** Initialises the data directory with MariaDB's script, which works only inside its chroot. */
async function installMariadb(chroot: DumpChrootName, datadir: string): Promise<void> {
  const root = await ensureDumpChroot(chroot);
  const folder = await mkdtemp(join(root, "tmp/data-"));
  const args = buildMariadbServerCommands(chroot).initialise.map((arg) =>
    arg.replace("DATA", folder.slice(root.length)),
  );
  await promisify(execFile)("chroot", [root, ...args]);
  await cp(folder, datadir, { recursive: true });
  await rm(folder, { recursive: true });
}

export class ExternalTestServer {
  private constructor(
    private readonly directory: string,
    private readonly process: ChildProcess,
  ) {}

  /** Its certificate names `localhost`. MySQL opens, and upgrades, the data that `directory` already has. */
  static async start(
    series: string,
    {
      directory,
      port,
      tls = true,
      options: additional = [],
      initialOptions = [],
      env,
    }: ExternalTestServerOptions,
  ): Promise<ExternalTestServer> {
    const authority = await createTestCa("outside CA");
    await writeCertificates(directory, await authority.issue(["localhost"]), authority.certificate);
    const {
      command: [file = "", ...leading],
      options,
    } = await resolveServerCommand(series);
    const at = (name: string): string => join(directory, name);
    const args = [
      ...[
        ...leading,
        "--no-defaults",
        ...options,
        "--user=root",
        `--datadir=${at("data")}`,
        "--secure-file-priv=",
      ],
      ...(tls ? [`--ssl-cert=${at("tls.crt")}`, `--ssl-key=${at("tls.key")}`] : ["--skip-ssl"]),
      `--log-error=${at("log")}`,
      ...["--innodb-buffer-pool-size=32M", "--max-allowed-packet=64M", "--innodb-use-native-aio=OFF"],
      ...initialOptions,
    ];
    const chroot = MARIADB_CHROOTS[series];
    if (chroot) await installMariadb(chroot, at("data"));
    else if (!existsSync(at("data"))) await promisify(execFile)(file, [...args, "--initialize-insecure"]);
    const serving = [
      "--bind-address=127.0.0.1",
      `--port=${port}`,
      `--socket=${at("s")}`,
      "--log-bin=old",
      "--server-id=1",
      ...additional,
    ];
    const server = new ExternalTestServer(
      directory,
      spawn(file, [...args, ...serving], { stdio: "ignore", env: { ...process.env, ...env } }),
    );
    await waitUntil(`MySQL ${series}`, () => server.run(["DO 0"]).then(() => true));
    return server;
  }

  get pid(): number | undefined {
    return this.process.pid;
  }

  get ca(): string {
    return join(this.directory, "ca.crt");
  }

  /** Connects through the socket, without a password. */
  async connect(user = "root"): Promise<Connection> {
    return openConnection({ socketPath: join(this.directory, "s"), user });
  }

  async run(statements: readonly (string | readonly [string, readonly unknown[]])[]): Promise<void> {
    const connection = await this.connect();
    try {
      for (const one of statements)
        await (typeof one === "string" ? connection.query(one) : connection.query(one[0], [...one[1]]));
    } finally {
      connection.destroy();
    }
  }

  async close(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    if (this.process.exitCode !== null || this.process.signalCode !== null) return;
    const exited = once(this.process, "exit");
    this.process.kill(signal);
    await exited;
  }
}
