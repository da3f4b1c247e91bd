/**
 * `make bench-quiet MINUTES=30`: checks that an idle cluster holds no elections, and measures its CPU and
 * memory usage. Writes out/quiet.json.
 */
import { formatCount } from "../../utils/formatCount";
import { waitForHealthyCluster, type ClusterRef } from "../kit/cluster/read";
import { applyExampleCluster } from "../kit/cluster/create";
import { getPrimaryAndTerm } from "../kit/faults/incident";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { writeBenchmarkResult } from "../kit/command/result";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
} from "../kit/command/terminal";
import { buildUsageRows, formatUsageTable, sampleClusterUsage } from "./clusterUsage";

const CLUSTER: ClusterRef = { namespace: "default", name: "shop" };
async function main(): Promise<void> {
  const minutes = readPositiveNumberFromEnv("MINUTES", 30);
  await ensureInstalledInSandbox(runTimedStep);
  await applyExampleCluster(CLUSTER.namespace);
  const start = await runTimedStep("waiting for cluster shop to become healthy", () =>
    waitForHealthyCluster(CLUSTER, { deadlineMs: 180_000 }),
  );
  const series = await sampleClusterUsage(
    { ...CLUSTER, pods: start.pods, term: getPrimaryAndTerm(start).term },
    minutes * 60_000,
  );
  const end = await waitForHealthyCluster(CLUSTER, { deadlineMs: 60_000 });
  const falseFailovers = getPrimaryAndTerm(end).term - getPrimaryAndTerm(start).term;
  const rows = buildUsageRows(series);
  formatUsageTable(rows).forEach(printProgressLine);
  const path = writeBenchmarkResult({ name: "quiet", rows, falseFailovers });
  printCompletedStep(`term changes in ${minutes} min without load: ${falseFailovers}; results: ${path}`);
  if (falseFailovers > 0)
    throw new Error(`the idle cluster held ${formatCount(falseFailovers, "election")}; check the agent logs`);
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
