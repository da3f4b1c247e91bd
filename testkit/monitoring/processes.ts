/** Runs the processes of the MySQL metrics pod on loopback. */
import { spawn, type ChildProcess } from "node:child_process";
import { openSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { chosenCollectors } from "../../api/kinds/collectors";
import { grantedBy } from "../../api/plan/privileges";
import type { WantedGrant } from "../../api/wire/users";
import { DOLLAR_VARIABLE, type MetricsConfig, type QueriesConfig } from "../../api/wire/metrics";
import { MONITOR_GRANTS } from "../../capabilities/monitoring/account";
import { exporterArguments } from "../../capabilities/monitoring/exporter";
import type { Cluster } from "../process/cluster";
import { NODE, PORTS } from "../process/instance";
import { waitUntil } from "../waits";
import { monitoringProgram, type MonitoringProgram } from "./packages";

const PROGRAM = join(__dirname, "../../dist/agent/metrics.js");

/** Allows for a busy machine. */
const SLOW_MS = 240_000;

export interface MetricsOptions {
  readonly collectors?: readonly string[];
  /** The contents of a custom queries file. */
  readonly queries?: string;
}

/** Tracks the processes that a test starts, so that `close` can kill them. */
export class Started {
  private readonly all: ChildProcess[] = [];

  constructor(readonly directory: string) {}

  run(name: string, command: readonly string[], env: Readonly<Record<string, string>> = {}): ChildProcess {
    const log = openSync(join(this.directory, `${name}.log`), "a");
    const [program = "", ...words] = command;
    const child = spawn(program, words, { env: { ...process.env, ...env }, stdio: ["ignore", log, log] });
    this.all.push(child);
    return child;
  }

  program(name: MonitoringProgram, words: readonly string[], env = {}): ChildProcess {
    return this.run(name, [...monitoringProgram(name), ...words], env);
  }

  async close(): Promise<void> {
    const running = this.all.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(
      running.map((child) => {
        const gone = new Promise((resolve) => child.once("exit", resolve));
        child.kill("SIGKILL");
        return gone;
      }),
    );
  }
}

/** Builds the statements that create an account from a MySQLUser's grants, as Porpoise would. */
export function accountSql(user: string, password: string, grants: readonly WantedGrant[]): string[] {
  const { privileges, dynamic } = grantedBy(grants);
  const account = `'${user}'@'%'`;
  return [
    `CREATE USER IF NOT EXISTS ${account} IDENTIFIED BY '${password}' REQUIRE SSL`,
    ...[...privileges].map(([place, names]) => `GRANT ${[...names].join(", ")} ON ${place} TO ${account}`),
    ...[...dynamic.keys()].map((name) => `GRANT ${name} ON *.* TO ${account}`),
  ];
}

export const wantedGrants = (grants: typeof MONITOR_GRANTS): readonly WantedGrant[] =>
  grants.map(({ scope, privileges, preset }) => ({
    scope,
    grantOption: false,
    ...(privileges && { privileges }),
    ...(preset && { preset }),
  }));

export async function letExporterIn(cluster: Cluster, grants = MONITOR_GRANTS): Promise<void> {
  const statements = accountSql(LOGIN.username, LOGIN.password.replaceAll("'", "''"), wantedGrants(grants));
  const make = async (): Promise<boolean> => {
    // Look up the primary on every attempt, because CPU starvation can cause an early failover.
    const primary = await cluster.settled({ limitMs: SLOW_MS });
    for (const statement of statements) await primary.sql(statement);
    return true;
  };
  await waitUntil("the exporter's account", make, SLOW_MS);
}

export interface Pod {
  readonly url: string;
  readonly folder: string;
  /** The metrics sidecar, which Prometheus scrapes. */
  readonly program: ChildProcess;
  readonly exporter: ChildProcess;
  /** Scrapes the pod. */
  metrics(): Promise<string>;
}

export const LOGIN = { username: "mysqld_exporter", password: "a$b#c'd-%(e)s" } as const;

/** Starts the metrics sidecar on `port` and mysqld_exporter on the next port. */
export async function startMetrics(
  started: Started,
  cluster: Cluster,
  port: number,
  { collectors, queries }: MetricsOptions = {},
): Promise<Pod> {
  const folder = join(started.directory, `metrics-${port}`);
  const own = (name: string): string => join(folder, name);
  for (const name of ["account", "queries"]) await mkdir(own(name), { recursive: true });
  await writeLogin(own("account"), LOGIN);
  if (queries !== undefined) await writeFile(join(own("queries"), "queries.yaml"), queries);
  const address = `127.0.0.1:${port + 1}`;
  const authority = join(cluster.directory, "tls/ca.crt");
  const asked: QueriesConfig = { folders: [own("queries")], account: own("account"), authority };
  const config: MetricsConfig = {
    namespace: "retail",
    cluster: "shop",
    listen: { host: "127.0.0.1", port },
    members: cluster.instances.map(({ name, host, role }) => ({
      instance: name,
      host,
      healthPort: PORTS.health,
      ...(role !== "witness" && { port: PORTS.mysql }),
    })),
    exporter: {
      url: `http://${address}`,
      account: own("account"),
      authority,
      login: own("my.cnf"),
      collectors: chosenCollectors(collectors),
    },
    ...(queries !== undefined && { queries: asked }),
  };
  await writeFile(own("config.json"), JSON.stringify(config));
  const words = exporterArguments({ ...(collectors && { collectors }) }, { address, login: own("my.cnf") });
  const exporter = started.program("prometheus-mysqld-exporter", words, { [DOLLAR_VARIABLE]: "$" });
  const program = started.run("metrics", [NODE, PROGRAM, own("config.json")]);
  const url = `http://127.0.0.1:${port}/metrics`;
  // A scrape on a busy machine can exceed the usual Prometheus timeout.
  const headers = { "x-prometheus-scrape-timeout-seconds": "60" };
  const metrics = async (): Promise<string> => (await fetch(url, { headers })).text();
  const isUp = async (): Promise<boolean> => /^mysql_up\{.*\} 1$/m.test(await metrics().catch(() => ""));
  await waitUntil("the first metrics", isUp, SLOW_MS);
  return { url, folder, program, exporter, metrics };
}

export async function writeLogin(
  folder: string,
  { username, password }: { readonly username: string; readonly password: string },
): Promise<void> {
  await writeFile(join(folder, "username"), username);
  await writeFile(join(folder, "password"), password);
}
