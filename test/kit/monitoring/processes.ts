/** Runs the processes of the MySQL metrics pod on loopback. */
import { spawn, type ChildProcess } from "node:child_process";
import { openSync } from "node:fs";
import { mkdir, writeFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createConnection, type Connection } from "mysql2/promise";
import { selectExporterCollectors } from "../../../api/kinds/collectors";
import { resolvePrivileges } from "../../../api/plan/privileges";
import type { DesiredGrant } from "../../../api/wire/users";
import { DOLLAR_SIGN_ENV_VAR, type MetricsConfig, type CustomQueriesConfig } from "../../../api/wire/metrics";
import { MONITOR_GRANTS } from "../../../capabilities/monitoring/account";
import { buildExporterArguments } from "../../../capabilities/monitoring/exporter";
import type { LoopbackCluster } from "../process/cluster";
import { POD_NODE_BINARY, LOOPBACK_PORTS } from "../process/instance";
import { waitUntil } from "../waits";
import { buildMonitoringCommand, type MonitoringProgram } from "./packages";
import { quoteAccount, quoteString } from "../../../api/mysql/quote";

const PROGRAM = join(__dirname, "../../../dist/agent/metrics.js");

/** Allows for a busy machine. */
const TIMEOUT_MS = 240_000;

export interface MetricsPodOptions {
  readonly collectors?: readonly string[];
  /** The contents of a custom queries file. */
  readonly queries?: string;
}

/** Tracks the processes that a test starts, so that `close` can kill them. */
export class TestProcessGroup {
  private readonly children: ChildProcess[] = [];

  constructor(readonly directory: string) {}

  /** Creates a group with a new temporary directory, whose name includes `label`. */
  static async createTemporary(label: string): Promise<TestProcessGroup> {
    return new TestProcessGroup(await mkdtemp(join(tmpdir(), `porpoise-${label}-`)));
  }

  /** Deletes the directory with the logs, unless the variable KEEP is set. */
  async removeDirectory(): Promise<void> {
    if (process.env["KEEP"] === undefined) await rm(this.directory, { recursive: true });
  }

  run(name: string, command: readonly string[], env: Readonly<Record<string, string>> = {}): ChildProcess {
    const log = openSync(join(this.directory, `${name}.log`), "a");
    const [program = "", ...args] = command;
    const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ["ignore", log, log] });
    this.children.push(child);
    return child;
  }

  runMonitoringProgram(name: MonitoringProgram, args: readonly string[], env = {}): ChildProcess {
    return this.run(name, [...buildMonitoringCommand(name), ...args], env);
  }

  async close(): Promise<void> {
    const running = this.children.filter(
      ({ exitCode, signalCode }) => exitCode === null && signalCode === null,
    );
    await Promise.all(
      running.map((child) => {
        const exited = new Promise((resolve) => child.once("exit", resolve));
        child.kill("SIGKILL");
        return exited;
      }),
    );
  }
}

/** Builds the statements that create an account from a MySQLUser's grants, as Porpoise would. */
export function buildCreateAccountSql(
  user: string,
  password: string,
  grants: readonly DesiredGrant[],
): string[] {
  const { privileges, dynamicPrivileges } = resolvePrivileges(grants);
  const account = quoteAccount(user, "%");
  return [
    `CREATE USER IF NOT EXISTS ${account} IDENTIFIED BY ${quoteString(password)} REQUIRE SSL`,
    ...[...privileges].map(
      ([grantScope, names]) => `GRANT ${[...names].join(", ")} ON ${grantScope} TO ${account}`,
    ),
    ...[...dynamicPrivileges.keys()].map((name) => `GRANT ${name} ON *.* TO ${account}`),
  ];
}

export const toDesiredGrants = (grants: typeof MONITOR_GRANTS): readonly DesiredGrant[] =>
  grants.map(({ scope, privileges, preset }) => ({
    scope,
    grantOption: false,
    ...(privileges && { privileges }),
    ...(preset && { preset }),
  }));

export async function createExporterAccount(
  cluster: LoopbackCluster,
  grants = MONITOR_GRANTS,
): Promise<void> {
  const statements = buildCreateAccountSql(
    EXPORTER_TEST_LOGIN.username,
    EXPORTER_TEST_LOGIN.password,
    toDesiredGrants(grants),
  );
  const createAccount = async (): Promise<boolean> => {
    // Look up the primary on every attempt, because CPU starvation can cause an early failover.
    const primary = await cluster.waitForPrimary({ limitMs: TIMEOUT_MS });
    for (const statement of statements) await primary.sql(statement);
    return true;
  };
  await waitUntil("the exporter's account", createAccount, TIMEOUT_MS);
}

export interface LoopbackMetricsPod {
  readonly url: string;
  readonly folder: string;
  /** The metrics sidecar, which Prometheus scrapes. */
  readonly sidecar: ChildProcess;
  readonly exporter: ChildProcess;
  /** Scrapes the pod. */
  scrape(): Promise<string>;
}

export const EXPORTER_TEST_LOGIN = { username: "mysqld_exporter", password: "a$b#c'd-%(e)s" } as const;

export function connectAsExporter(host: string): Promise<Connection> {
  const { username: user, password } = EXPORTER_TEST_LOGIN;
  const ssl = { rejectUnauthorized: false };
  return createConnection({ host, port: LOOPBACK_PORTS.mysql, user, password, ssl });
}

/** Starts the metrics sidecar on `port` and mysqld_exporter on the next port. */
export async function startMetricsPod(
  processes: TestProcessGroup,
  cluster: LoopbackCluster,
  port: number,
  { collectors, queries }: MetricsPodOptions = {},
): Promise<LoopbackMetricsPod> {
  const folder = join(processes.directory, `metrics-${port}`);
  const pathTo = (name: string): string => join(folder, name);
  for (const name of ["account", "queries"]) await mkdir(pathTo(name), { recursive: true });
  await writeLoginFiles(pathTo("account"), EXPORTER_TEST_LOGIN);
  if (queries !== undefined) await writeFile(join(pathTo("queries"), "queries.yaml"), queries);
  const listenAddress = `127.0.0.1:${port + 1}`;
  const authority = join(cluster.directory, "tls/ca.crt");
  const queriesConfig: CustomQueriesConfig = {
    folders: [pathTo("queries")],
    account: pathTo("account"),
    authority,
  };
  const config: MetricsConfig = {
    namespace: "retail",
    cluster: "shop",
    listen: { host: "127.0.0.1", port },
    members: cluster.instances.map(({ name, host, role }) => ({
      instance: name,
      host,
      healthPort: LOOPBACK_PORTS.health,
      ...(role !== "witness" && { port: LOOPBACK_PORTS.mysql }),
    })),
    exporter: {
      url: `http://${listenAddress}`,
      account: pathTo("account"),
      authority,
      login: pathTo("my.cnf"),
      collectors: selectExporterCollectors(collectors),
    },
    ...(queries !== undefined && { queries: queriesConfig }),
  };
  await writeFile(pathTo("config.json"), JSON.stringify(config));
  const args = buildExporterArguments(
    { ...(collectors && { collectors }) },
    { listenAddress, loginFile: pathTo("my.cnf") },
  );
  const exporter = processes.runMonitoringProgram("prometheus-mysqld-exporter", args, {
    [DOLLAR_SIGN_ENV_VAR]: "$",
  });
  const sidecar = processes.run("metrics", [POD_NODE_BINARY, PROGRAM, pathTo("config.json")]);
  const url = `http://127.0.0.1:${port}/metrics`;
  // A scrape on a busy machine can exceed the usual Prometheus timeout.
  const headers = { "x-prometheus-scrape-timeout-seconds": "60" };
  const scrape = async (): Promise<string> => (await fetch(url, { headers })).text();
  const isUp = async (): Promise<boolean> => /^mysql_up\{.*\} 1$/m.test(await scrape().catch(() => ""));
  await waitUntil("the first metrics", isUp, TIMEOUT_MS);
  return { url, folder, sidecar, exporter, scrape };
}

export async function writeLoginFiles(
  folder: string,
  { username, password }: { readonly username: string; readonly password: string },
): Promise<void> {
  await writeFile(join(folder, "username"), username);
  await writeFile(join(folder, "password"), password);
}
