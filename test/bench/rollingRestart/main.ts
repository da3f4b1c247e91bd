/**
 * `make bench-rolling-restart [N=10] [RATE=100] [COMMIT=…] [ADDRESSES=…] [DRIVERS=…] [TOPOLOGY=…]` counts the
 * errors that connection pools without retries see in rolling restarts. It runs real members and proxies in
 * network namespaces, and acts as the controller, the kubelet and kube-proxy. COMMIT selects the agent and the
 * proxy sidecar of another commit. The drivers share RATE, the requests per second of each address.
 * The logs are saved in out/rolling-restart/.
 */
import { spawn, spawnSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Writable } from "node:stream";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { bundleEntryPoint } from "../../../scripts/images/bundle";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { FaultTestCluster } from "../../faults/members/cluster";
import type { FaultTestMember } from "../../faults/members/member";
import { TOPOLOGY_INTENTS, type TopologyName } from "../../faults/members/topologies";
import { fetchMavenJar } from "../../kit/applications/packages";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { extractCommit } from "../../kit/extractRelease";
import { TestProcessGroup } from "../../kit/monitoring/processes";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../kit/proxy/packages";
import { PROXYSQL_BINARY_PATH } from "../../kit/proxy/proxysql";
import { sleep, waitUntil } from "../../kit/waits";
import { RestartableProxyPod } from "../../faults/proxy/pod";
import { routeServices, SERVICE_IPS } from "./services";
import { formatMaintenanceTable, MaintenanceTally } from "./tally";
import {
  buildRelaxedTiming,
  exitWithFailure,
  prepareFaultHarness,
  PROXY_SIDECAR_BUNDLE,
  runFaultCommand,
} from "../../faults/members/harness";

const LOGS = join(TEST_OUTPUT_DIRECTORY, "rolling-restart");
const JARS = ["com.zaxxer:HikariCP:6.3.0", "org.slf4j:slf4j-api:1.7.36", "com.mysql:mysql-connector-j:9.7.0"];
/** Stands for the readiness probe and the reconcile that precede the controller's next step. */
const STEP_PAUSE_MS = 1_500;
const WARM_UP_MS = 4_000;
/** The share of the load while a program starts, which on a small machine would otherwise never catch up. */
const STARTUP_LOAD = 0.1;

const ADDRESSES = {
  primary: { via: "primary", port: MYSQL_PORT, access: "write" },
  replicas: { via: "replicas", port: MYSQL_PORT, access: "read" },
  "haproxy-write": { via: "haproxy", port: PROXY_PORTS.write, access: "write" },
  "haproxy-read": { via: "haproxy", port: PROXY_PORTS.read, access: "read" },
  router: { via: "router", port: PROXY_PORTS.split, access: "write" },
  ...(PROXYSQL_BINARY_PATH !== undefined && {
    "proxysql-write": { via: "proxysql", port: PROXY_PORTS.write, access: "write" },
    "proxysql-read": { via: "proxysql", port: PROXY_PORTS.read, access: "read" },
  }),
};

/** Returns the entries that a comma-separated variable names. */
function selectFromEnv<T>(
  variable: string,
  all: Record<string, T>,
  fallback = Object.keys(all).join(),
): [string, T][] {
  return (process.env[variable] || fallback).split(",").map((name) => {
    const value = all[name];
    if (value === undefined)
      throw new Error(`${variable} must be one or more of ${Object.keys(all).join()}; got ${name}`);
    return [name, value];
  });
}

async function startCluster(directory: string): Promise<FaultTestCluster> {
  const commit = process.env["COMMIT"];
  const source = commit ? join(directory, "source") : CHECKOUT_ROOT;
  if (commit) extractCommit(commit, source);
  const cluster = await FaultTestCluster.create({
    ...(await prepareFaultHarness(directory, { source, bundles: PROXY_SIDECAR_BUNDLE })),
    ...buildRelaxedTiming(3_000),
    heartbeatMs: 150,
    topology: readChoiceFromEnv<TopologyName>("TOPOLOGY", "raft", TOPOLOGY_INTENTS),
  });
  await cluster.start();
  cluster.members.forEach(raiseMysqldPriority);
  routeServices(cluster.publishDirectory).catch(exitWithFailure);
  await cluster.createTables(["CREATE TABLE IF NOT EXISTS app.requests (id INT AUTO_INCREMENT PRIMARY KEY)"]);
  return cluster;
}

/** Starts the proxies that the selected addresses need, and returns the addresses as the pools expect them. */
async function openAddresses(cluster: FaultTestCluster, directory: string): Promise<string[]> {
  const addresses = selectFromEnv("ADDRESSES", ADDRESSES);
  const hosts: Record<string, string> = { ...SERVICE_IPS };
  const processes = new TestProcessGroup(directory);
  for (const type of ["haproxy", "router", "proxysql"] as const)
    if (addresses.some(([, { via }]) => via === type))
      hosts[type] = (
        await RestartableProxyPod.start(processes, cluster, type, join(directory, "guide.js"))
      ).host;
  return addresses.map(([name, { via, port, access }]) => [name, hosts[via], port, access].join());
}

async function prepareDrivers(directory: string, jars: readonly string[]): Promise<[string, string[]][]> {
  const script = join(directory, "mysql2Pools.js");
  await bundleEntryPoint(CHECKOUT_ROOT, "test/bench/rollingRestart/mysql2Pools.ts", script);
  const java = [
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-cp",
    jars.join(":"),
    join(__dirname, "HikariPools.java"),
  ];
  const commands = {
    mysql2: [process.execPath, script],
    hikari: ["java", ...java],
    "hikari-validating": ["java", "-Dcom.zaxxer.hikari.aliveBypassWindowMs=-1", ...java],
  };
  return selectFromEnv("DRIVERS", commands, "mysql2,hikari");
}

function startDriver([program = "", ...args]: readonly string[], onLine: (line: string) => void): Writable {
  const { username, password, database } = TEST_MYSQL_ACCOUNTS.app;
  const env = { ...process.env, DB_username: username, DB_password: password, DB_database: database };
  const child = spawn(program, args, { env, stdio: ["pipe", "pipe", "inherit"] });
  child.once("exit", () => exitWithFailure(new Error(`${program} exited unexpectedly`)));
  createInterface(child.stdout).on("line", onLine);
  return child.stdin;
}

/** In a pod, mysqld's low priority favours only its agent. Here it would also favour the clients and proxies. */
function raiseMysqldPriority(member: FaultTestMember): void {
  spawnSync("renice", ["5", "-p", ...readdirSync(`/proc/${member.pid("mysqld")}/task`)]);
}

async function restartMember(member: FaultTestMember, setLoad: (share: number) => void): Promise<void> {
  member.signal("supervisor", "SIGTERM");
  await member.waitForExit();
  setLoad(STARTUP_LOAD);
  member.start();
  const isReady = (): Promise<boolean> => sleep(200).then(async () => (await member.status()).ready);
  await waitUntil(`${member.name} to be ready`, isReady, 180_000);
  raiseMysqldPriority(member);
  setLoad(1);
}

async function switchOver(cluster: FaultTestCluster, primary: FaultTestMember): Promise<void> {
  await waitUntil(
    "the switchover to be accepted",
    async () => (await cluster.requestSwitchover(primary)) === 200,
  );
  await waitUntil("a new primary", async () => {
    await sleep(500); // Frequent polls would take CPU from the switchover.
    return ((await cluster.primary()) ?? primary) !== primary;
  });
}

async function measure(cluster: FaultTestCluster, directory: string, jars: readonly string[]): Promise<void> {
  const addresses = await openAddresses(cluster, directory);
  const drivers = await prepareDrivers(directory, jars);
  let tally = new MaintenanceTally("warm-up");
  const tallies: MaintenanceTally[] = [];
  const rate = readPositiveNumberFromEnv("RATE", 100) / drivers.length;
  const inputs = drivers.map(([driver, command]) =>
    startDriver([...command, String(rate), ...addresses], (line) => {
      tally.addLine(driver, line);
      if (line.startsWith("error"))
        appendFileSync(join(LOGS, "errors.log"), `${new Date().toISOString()} ${driver} ${line}\n`);
    }),
  );
  const setLoad = (share: number): void => inputs.forEach((input) => input.write(`${share * rate}\n`));
  setLoad(STARTUP_LOAD);
  await waitUntil(
    "all pools to start",
    () => tally.pools.size === drivers.length * addresses.length,
    180_000,
  );
  await sleep(WARM_UP_MS);
  setLoad(1);
  await sleep(WARM_UP_MS);
  for (let round = 1; round <= readPositiveNumberFromEnv("N", 10); round += 1) {
    const { primary } = await cluster.waitUntilHealthy();
    const run = async (step: MaintenanceTally["step"], member: FaultTestMember): Promise<void> => {
      tally = new MaintenanceTally(step);
      tallies.push(tally);
      await (step === "restart" ? restartMember(member, setLoad) : switchOver(cluster, member));
      await sleep(STEP_PAUSE_MS);
      saveLogs(cluster, directory);
      console.log(
        `${new Date().toISOString()} ${round}: ${step} of ${member.name}: ${tally.describeErrors()}`,
      );
    };
    for (const replica of cluster.members.filter((member) => member !== primary))
      await run("restart", replica);
    await run("switchover", (await cluster.primary()) ?? primary);
    await run("restart", primary);
    appendFileSync(
      join(LOGS, "totals.txt"),
      `After round ${round}:\n\n${formatMaintenanceTable(tallies)}\n\n`,
    );
  }
  console.log(formatMaintenanceTable(tallies));
}

function saveLogs(cluster: FaultTestCluster, directory: string): void {
  for (const { name, logFile } of cluster.members) cpSync(logFile, join(LOGS, `${name}.log`));
  for (const name of readdirSync(directory).filter((one) => one.endsWith(".log")))
    cpSync(join(directory, name), join(LOGS, name));
}

async function fetchJars(): Promise<string[]> {
  const jars: string[] = [];
  for (const artifact of JARS) jars.push(await fetchMavenJar(artifact));
  return jars;
}

runFaultCommand({
  async prepare() {
    await fetchJars();
    await HAPROXY_PACKAGES.install();
    await MYSQL_ROUTER_PACKAGES.install();
  },
  async run(directory) {
    rmSync(LOGS, { recursive: true, force: true });
    mkdirSync(LOGS, { recursive: true });
    const cluster = await startCluster(directory);
    await measure(cluster, directory, await fetchJars()).finally(() => saveLogs(cluster, directory));
    return true;
  },
});
