/** Starts three members, the proxies and their clients, then runs incidents until one fails. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { styleGreen, styleRed, formatMsAsSeconds } from "../../kit/command/terminal";
import { TestProcessGroup } from "../../kit/monitoring/processes";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { waitUntil } from "../../kit/waits";
import { FaultTestCluster, type FaultHarnessSettings } from "../members/cluster";
import { saveIncidentDiagnostics } from "../members/diagnostics";
import { ProxyClientPool, listProxyPortNames } from "../../kit/proxy/clients";
import { CREATE_DRIVER_TABLES, type DriverSuite } from "../../kit/clients/drivers";
import {
  findLostRows,
  runProxyIncident,
  CLUSTER_RECOVERY_TIMEOUT_MS,
  type ProxyUnderTest,
  type ProxyTestbed,
  type ProxyIncidentResult,
} from "./incident";
import { NewConnectionProbe, probeProxyBackend } from "./connectionProbe";
import {
  describeProxyIncident,
  planProxyIncident,
  type ProxyFaultPlanOptions,
  type ProxyIncidentPlan,
  type ProxyType,
} from "./plan";
import { RestartableProxyPod } from "./pod";
import type { IncidentRange } from "../members/harness";

export interface ProxyFaultRunOptions extends ProxyFaultPlanOptions, IncidentRange {
  readonly drivers: ReadonlyMap<ProxyType, DriverSuite>;
}

const FAILURE = join(TEST_OUTPUT_DIRECTORY, "proxy-faults-failure");
const CONNECTIONS_PER_PORT = 5;
/** The pause between a driver's inserts. */
const PAUSE_MS = 600;

async function openTestbed(shared: FaultHarnessSettings, run: ProxyFaultRunOptions): Promise<ProxyTestbed> {
  const cluster = await FaultTestCluster.create(shared);
  await cluster.start();
  const started = new TestProcessGroup(shared.directory);
  const sidecarBundle = join(shared.directory, "guide.js");
  const ca = readFileSync(join(cluster.directory, "tls/ca.crt"), "utf8");
  const proxies: ProxyUnderTest[] = [];
  for (const [type, drivers] of run.drivers) {
    const pod = await RestartableProxyPod.start(started, cluster, type, sidecarBundle);
    // MySQL Router serves only the read/write splitting port of its pod.
    const listener = type === "router" ? "split" : "write";
    await waitUntil("the application's account", () =>
      probeProxyBackend(pod.host, listener).then(() => true),
    );
    for (const table of CREATE_DRIVER_TABLES)
      await cluster.onPrimary((primary) => primary.sql(table), CLUSTER_RECOVERY_TIMEOUT_MS);
    const login = {
      ...TEST_MYSQL_ACCOUNTS.app,
      host: cluster.name,
      ip: pod.host,
      port: PROXY_PORTS[listener],
      ca,
    };
    await drivers.start(login, { prefix: `${type}-`, pauseMs: PAUSE_MS });
    const listeners = listProxyPortNames(type);
    proxies.push({
      type,
      pod,
      drivers,
      clientPool: new ProxyClientPool(pod.host, listeners, CONNECTIONS_PER_PORT),
      connectionProbe: new NewConnectionProbe(pod, listeners),
    });
  }
  return { cluster, proxies, isLossy: shared.topology === "async" };
}

/** Returns true if every incident passed. */
export async function runProxyIncidents(
  shared: FaultHarnessSettings,
  run: ProxyFaultRunOptions,
): Promise<boolean> {
  rmSync(FAILURE, { recursive: true, force: true });
  const testbed = await openTestbed(shared, run);
  const verdicts: ProxyIncidentResult[] = [];
  for (let number = run.firstIncident; number <= run.lastIncident; number += 1) {
    const [plan, startedAt] = [planProxyIncident(number, run), performance.now()];
    for (const member of testbed.cluster.members) member.rotateLog();
    const verdict = await runProxyIncident(testbed, plan);
    verdicts.push(verdict);
    const { problems, primaryChanged } = verdict;
    const end = `${primaryChanged ? "; primary changed" : ""}  ${formatMsAsSeconds(performance.now() - startedAt)}`;
    console.log(
      `${problems.length === 0 ? styleGreen("  ok") : styleRed("fail")} ${number} ${describeProxyIncident(plan)}${end}`,
    );
    if (problems.length === 0) continue;
    console.log(problems.join("\n"));
    await saveProxyDiagnostics(testbed, shared.directory, { plan, problems });
    break;
  }
  const failed = verdicts.filter(({ problems }) => problems.length > 0).length;
  if (failed === 0)
    for (const proxy of testbed.proxies) console.log(await stopAndSummarise(testbed.cluster, proxy));
  console.log(`primary changes: ${verdicts.filter(({ primaryChanged }) => primaryChanged).length}`);
  console.log(`${verdicts.length - failed} passed, ${failed} failed`);
  return failed === 0;
}

async function stopAndSummarise(cluster: FaultTestCluster, proxy: ProxyUnderTest): Promise<string> {
  const { type, drivers, connectionProbe } = proxy;
  connectionProbe.stop();
  drivers.stop();
  const rows = `${drivers.listAcknowledgedRows().length} rows acknowledged to ${drivers.writers.length} drivers`;
  const lost = await findLostRows(cluster, proxy);
  return `${type}: ${rows}, ${lost.length} lost; ${connectionProbe.checkedConnections} new connections checked`;
}

async function saveProxyDiagnostics(
  { cluster }: ProxyTestbed,
  directory: string,
  incident: { readonly plan: ProxyIncidentPlan; readonly problems: readonly string[] },
): Promise<void> {
  mkdirSync(FAILURE, { recursive: true });
  for (const name of readdirSync(directory).filter((one) => one.endsWith(".log")))
    cpSync(join(directory, name), join(FAILURE, name));
  await saveIncidentDiagnostics(cluster, { ...incident, directory: FAILURE });
}
