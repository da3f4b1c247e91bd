/**
 * The three ways to copy a database. Each reads over TLS and turns an empty directory into a data directory
 * that is safely on disk. The other tools load into the same tuned mysqld as Porpoise's Job does.
 */
import { spawn, type ChildProcess, type StdioOptions } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { ExternalLinkSource } from "../../../api/wire/link";
import { POD_ENV } from "../../../api/wire/paths";
import {
  createDatadirFromSql,
  PARALLEL_LOAD_OPTIONS,
  SQL_LOADER_ACCOUNT,
} from "../../../workloads/dump/createDatadir";
import { chooseLoadSessionCount } from "../../../workloads/dump/sessionPool";
import { resolveRestoreDestination } from "../../../workloads/dataDirectory/target";
import { resolveMysqlClientCommands } from "../../kit/dumps/clients";
import { DebianPackageSet } from "../../kit/debian";
import { startBackupJobProcess, writeMysqldWrapperScript } from "../../kit/backup/backupJob";
import { buildMysqlProgramCommand, prepareMysqlPackage } from "../../kit/process/mysqlPackage";
import type { BenchmarkDataset } from "./dataset";

export const MYDUMPER = new DebianPackageSet("mydumper", ["mydumper"]);
export const SOURCE = { series: "8.0", host: "127.0.0.1", port: 29_601, user: "mover", password: "Mover-1" };
const SOURCE_FLAGS = [`--host=${SOURCE.host}`, `--port=${SOURCE.port}`, `--user=${SOURCE.user}`];

export interface CopyRequest {
  readonly source: ExternalLinkSource;
  readonly dataset: Pick<BenchmarkDataset, "database" | "rows">;
  /** Directories for temporary files and for the result. */
  readonly scratchDirectory: string;
  readonly dataDirectory: string;
  /** The Job's memory limit, which determines the buffer pool and the number of sessions. */
  readonly memoryBytes: number;
}

export async function copyWithPorpoise({
  source,
  dataset,
  scratchDirectory,
  dataDirectory,
  memoryBytes,
}: CopyRequest): Promise<void> {
  const config = {
    outside: source.outside,
    destination: { ...source.destination, databases: [dataset.database] },
    data: dataDirectory,
    options: {},
    mysqld: [writeMysqldWrapperScript(scratchDirectory, prepareMysqlPackage())],
    clients: await resolveMysqlClientCommands(),
  };
  const env = { [POD_ENV.memory]: String(memoryBytes), NODE_OPTIONS: "--max-semi-space-size=1" };
  const { result } = await startBackupJobProcess(scratchDirectory, "move-in", config, { env }).exit;
  if ("error" in result) throw new Error(result.error);
}

export const copyWithMysqldump = (request: CopyRequest): Promise<void> =>
  withTargetServer(request, async (targetFlags) => {
    const { mysql } = await resolveMysqlClientCommands();
    const mysqldump = buildMysqlProgramCommand("usr/bin/mysqldump", SOURCE.series);
    const flags = [
      "--ssl-mode=REQUIRED",
      "--single-transaction",
      "--set-gtid-purged=OFF",
      "--no-tablespaces",
    ];
    const load = start([...mysql, "--no-defaults", ...targetFlags], "", ["pipe", "ignore", "inherit"]);
    const dump = start(
      [...mysqldump, "--no-defaults", ...SOURCE_FLAGS, ...flags, "--databases", request.dataset.database],
      SOURCE.password,
      ["ignore", load.stdin, "inherit"],
    );
    load.stdin?.destroy();
    await Promise.all([dump, load].map(waitForSuccess));
  });

/** Uses as many threads as Porpoise has sessions, splits tables, and does not compress. */
export const copyWithMydumper = (request: CopyRequest): Promise<void> =>
  withTargetServer(request, async (targetFlags) => {
    const files = join(request.scratchDirectory, "dump");
    const common = ["--defaults-file=/dev/null", `--threads=${chooseLoadSessionCount(request.memoryBytes)}`];
    const run = (program: string, flags: readonly string[], password = "") =>
      waitForSuccess(start([...MYDUMPER.buildCommand(`usr/bin/${program}`), ...common, ...flags], password));
    const flags = [
      "--ssl",
      "--trx-consistency-only",
      "--rows=100000",
      `--database=${request.dataset.database}`,
    ];
    await run("mydumper", [...SOURCE_FLAGS, ...flags, `--outputdir=${files}`], SOURCE.password);
    await run("myloader", [...targetFlags, `--directory=${files}`]);
  });

async function withTargetServer(
  { dataset, scratchDirectory, dataDirectory, memoryBytes }: CopyRequest,
  load: (targetFlags: readonly string[]) => Promise<void>,
): Promise<void> {
  process.env[POD_ENV.memory] = String(memoryBytes);
  const command = [writeMysqldWrapperScript(scratchDirectory, prepareMysqlPackage())];
  const mysqld = { command, signal: new AbortController().signal };
  const options = { mysqld, options: PARALLEL_LOAD_OPTIONS, path: "benchmark", clusterId: "" };
  await createDatadirFromSql(resolveRestoreDestination({ data: dataDirectory }), options, async (server) => {
    await load([`--socket=${server.socket}`, `--user=${SQL_LOADER_ACCOUNT}`]);
    const [status] = await server.query("SHOW GLOBAL STATUS LIKE 'Innodb_rows_inserted'");
    const rows = Number(status?.["Value"]);
    // InnoDB's counter is approximate with concurrent sessions, but counting the rows would slow the peer down.
    if (rows < 0.999 * dataset.rows) throw new Error(`${rows} of ${dataset.rows} rows were loaded`);
  });
}

function start(
  [file = "", ...args]: readonly string[],
  password: string,
  stdio: StdioOptions = "inherit",
): ChildProcess {
  const plugins = MYDUMPER.resolvePath("usr/lib/x86_64-linux-gnu/libmariadb3/plugin");
  return spawn(file, args, { stdio, env: { MYSQL_PWD: password, MARIADB_PLUGIN_DIR: plugins } });
}

async function waitForSuccess(child: ChildProcess): Promise<void> {
  const [code] = (await once(child, "exit")) as [number | null];
  if (code !== 0) throw new Error(`${child.spawnargs.join(" ")} exited with code ${code}`);
}
