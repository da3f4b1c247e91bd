/**
 * `make quickstart`: starts the sandbox, creates a cluster and demonstrates automatic failover. Measurements
 * go to out/quickstart.json. If KUBECONFIG points to another cluster, it runs `porpoise quickstart` there
 * instead.
 */
import { applyExampleCluster, EXAMPLE_CLUSTER_PATH } from "../test/kit/cluster/create";
import { waitForHealthyCluster, readCluster } from "../test/kit/cluster/read";
import { measureFaultImpact, type FaultImpact } from "../test/kit/faults/incident";
import { createClusterProgressPrinter } from "../test/kit/cluster/progress";
import { summariseMeasurements, writeBenchmarkResult } from "../test/kit/command/result";
import {
  styleBold,
  styleDim,
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
  formatTextTable,
} from "../test/kit/command/terminal";
import {
  isDataConsistent,
  checkDataConsistency,
  formatConsistencyReport,
} from "../test/kit/clients/consistency";
import { findWritablePrimary } from "../test/kit/cluster/snapshot";
import { WriteLoadGenerator } from "../test/kit/clients/writers";
import { kubectl } from "../sandbox/kube";
import { UserFacingError } from "../scripts/lib/run";
import { runPorpoiseFromCheckout } from "../scripts/porpoise";
import { pushImages } from "./registry";
import { prepareQuickstartSandbox } from "./sandbox";
import { findExternalKubeconfig, type PrimaryFaultScenario, type QuickstartCluster } from "./cluster";
import {
  describeRejoinMethod,
  FAILOVER_TABLE_HEADER,
  formatFailoverRow,
  formatQuickstartNextSteps,
} from "./output";

async function main(): Promise<void> {
  if (findExternalKubeconfig(process.env) !== undefined) {
    await pushImages(process.env);
    process.exitCode = await runPorpoiseFromCheckout("quickstart");
    return;
  }
  console.log(styleBold("\nPorpoise quickstart\n"));
  const target = await prepareQuickstartSandbox();
  await demonstrateFailover(target);
  const { namespace, name } = target.cluster;
  const columns = await kubectl(["-n", namespace, "get", "mysqlcluster", name]);
  for (const line of formatQuickstartNextSteps(columns)) console.log(line);
}

async function demonstrateFailover(target: QuickstartCluster): Promise<void> {
  await createExampleCluster(target);
  const writers = await runTimedStep("8 clients are writing through Service shop", () =>
    WriteLoadGenerator.start(target.cluster),
  );
  const incidents: [PrimaryFaultScenario, FaultImpact][] = [];
  try {
    console.log();
    for (const scenario of target.faultScenarios)
      incidents.push([scenario, await injectPrimaryFault(target, scenario, writers)]);
  } finally {
    await writers.stop();
  }
  const rows = incidents.map(([{ title }, one]) => formatFailoverRow(title, one));
  const lines = formatTextTable(FAILOVER_TABLE_HEADER, rows, [1]).map((line) => `    ${line}`);
  console.log(`\n${lines.join("\n")}\n`);
  await verifyCommits(target, writers, incidents);
}

async function createExampleCluster({ cluster, readyTimeoutMs }: QuickstartCluster): Promise<void> {
  const existed = (await readCluster(cluster).catch(() => undefined)) !== undefined;
  const from = Date.now();
  await applyExampleCluster(cluster.namespace);
  printCompletedStep(existed ? "cluster shop already exists" : `kubectl apply -f ${EXAMPLE_CLUSTER_PATH}`);
  const printProgress = createClusterProgressPrinter((line) => printProgressLine(styleDim(line)));
  const view = await waitForHealthyCluster(cluster, {
    deadlineMs: readyTimeoutMs,
    onSnapshot: printProgress,
  });
  const { name, term } = findWritablePrimary(view) ?? {};
  printCompletedStep(`cluster shop is Ready: primary ${name}, term ${term}`, Date.now() - from);
}

async function injectPrimaryFault(
  { cluster }: QuickstartCluster,
  { title, fault }: PrimaryFaultScenario,
  writers: WriteLoadGenerator,
): Promise<FaultImpact> {
  const one = await measureFaultImpact(cluster, writers, fault);
  if (!one.outage)
    throw new Error(
      `${title}: cannot measure the downtime, because clients did not commit both before and after the fault`,
    );
  printCompletedStep(
    `${title}: ${one.before.primary} -> ${one.after.primary}; the old primary rejoined ${describeRejoinMethod(one)}`,
    one.healthyAfterMs,
  );
  return one;
}

async function verifyCommits(
  { cluster }: QuickstartCluster,
  writers: WriteLoadGenerator,
  incidents: readonly [PrimaryFaultScenario, FaultImpact][],
): Promise<void> {
  const entries = writers.entries();
  const report = await checkDataConsistency(cluster, [{ run: writers.run, entries }]);
  const path = writeBenchmarkResult({
    name: "quickstart",
    seed: null,
    rows: incidents.flatMap(([scenario, one]) =>
      summariseMeasurements(scenario.resultName, "ms", one.outage ? [one.outage.durationMs] : []),
    ),
    lost: report.lost.length,
    divergent: report.divergent.length,
    falseFailovers: incidents.reduce((sum, [, one]) => sum + one.unexplainedElections, 0),
    faults: incidents.length,
  });
  if (!isDataConsistent(report))
    throw new Error(`${formatConsistencyReport(report)} (client log: ${writers.logFile})`);
  writers.deleteLog();
  printCompletedStep(formatConsistencyReport(report));
  printCompletedStep(`measurements saved to ${path}`);
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, cause instanceof UserFacingError ? [] : SANDBOX_TROUBLESHOOTING_HINTS);
});
