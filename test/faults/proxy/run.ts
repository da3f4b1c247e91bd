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

export interface ProxyFaultRunOptions extends ProxyFaultPlanOptions {
  readonly from: number;
  readonly to: number;
  readonly drivers: ReadonlyMap<ProxyType, DriverSuite>;
}

const FAILURE = join(TEST_OUTPUT_DIRECTORY, "proxy-faults-failure");
const CONNECTIONS_PER_PORT = 5;
/** The pause between a driver's inserts. */
const PAUSE_MS = 600;

async function openTestbed(shared: FaultHarnessSettings, run: ProxyFaultRunOptions): Promise<ProxyTestbed> {
  const cluster = await FaultTestCluster.create(shared, 0, { members: 3, witness: false });
  await cluster.start();
  const [started, guide] = [new TestProcessGroup(shared.directory), join(shared.bundles, "guide.js")];
  const ca = readFileSync(join(cluster.directory, "tls/ca.crt"), "utf8");
  const fronts: ProxyUnderTest[] = [];
  for (const [type, drivers] of run.drivers) {
    const pod = await RestartableProxyPod.start(started, cluster, type, guide);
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
    fronts.push({
      type,
      pod,
      drivers,
      crowd: new ProxyClientPool(pod.host, listeners, CONNECTIONS_PER_PORT),
      newcomers: new NewConnectionProbe(pod, listeners),
    });
  }
  return { cluster, fronts, isLossy: shared.topology === "async" };
}

/** Returns true if every incident passed. */
export async function runProxyIncidents(
  shared: FaultHarnessSettings,
  run: ProxyFaultRunOptions,
): Promise<boolean> {
  rmSync(FAILURE, { recursive: true, force: true });
  const lab = await openTestbed(shared, run);
  const verdicts: ProxyIncidentResult[] = [];
  for (let number = run.from; number <= run.to; number += 1) {
    const [plan, beganAt] = [planProxyIncident(number, run), performance.now()];
    for (const member of lab.cluster.members) member.rotateLog();
    const verdict = await runProxyIncident(lab, plan);
    verdicts.push(verdict);
    const { wrong, hasMoved } = verdict;
    const end = `${hasMoved ? "; primary changed" : ""}  ${formatMsAsSeconds(performance.now() - beganAt)}`;
    console.log(
      `${wrong.length === 0 ? styleGreen("  ok") : styleRed("fail")} ${number} ${describeProxyIncident(plan)}${end}`,
    );
    if (wrong.length === 0) continue;
    console.log(wrong.join("\n"));
    await saveProxyDiagnostics(lab, shared.directory, { plan, wrong });
    break;
  }
  const failed = verdicts.filter(({ wrong }) => wrong.length > 0).length;
  if (failed === 0) for (const front of lab.fronts) console.log(await stopAndSummarise(lab.cluster, front));
  console.log(`primary changes: ${verdicts.filter(({ hasMoved }) => hasMoved).length}`);
  console.log(`${verdicts.length - failed} passed, ${failed} failed`);
  return failed === 0;
}

async function stopAndSummarise(cluster: FaultTestCluster, front: ProxyUnderTest): Promise<string> {
  const { type, drivers, newcomers } = front;
  newcomers.stop();
  drivers.stop();
  const rows = `${drivers.acknowledged().length} rows acknowledged to ${drivers.writers.length} drivers`;
  const lost = await findLostRows(cluster, front);
  return `${type}: ${rows}, ${lost.length} lost; ${newcomers.answered} new connections checked`;
}

async function saveProxyDiagnostics(
  { cluster }: ProxyTestbed,
  directory: string,
  incident: { readonly plan: ProxyIncidentPlan; readonly wrong: readonly string[] },
): Promise<void> {
  mkdirSync(FAILURE, { recursive: true });
  for (const name of readdirSync(directory).filter((one) => one.endsWith(".log")))
    cpSync(join(directory, name), join(FAILURE, name));
  await saveIncidentDiagnostics(cluster, { ...incident, to: FAILURE });
}
