/**
 * `make bench-ready-time`: measures the time from `kubectl apply` until a three-instance cluster is Ready.
 * Runs N times, each in a separate namespace.
 */
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../kit/cluster/read";
import { applyExampleCluster, deleteNamespace, ensureNamespace } from "../kit/cluster/create";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { createClusterProgressPrinter } from "../kit/cluster/progress";
import { summariseMeasurements, writeBenchmarkResult } from "../kit/command/result";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  styleDim,
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  formatMsAsSeconds,
  runTimedStep,
} from "../kit/command/terminal";
import { waitFor, sleep } from "../kit/waits";

interface CreationTimes {
  /** Time until `kubectl wait --for=condition=Ready` would return. */
  readonly readyMs: number;
  /** Time until every pod is also Ready and both Services have the correct endpoints. */
  readonly healthyMs: number;
}

async function main(): Promise<void> {
  const runs = readPositiveNumberFromEnv("N", 3);
  await ensureInstalledInSandbox(runTimedStep);
  const times: CreationTimes[] = [];
  for (let i = 1; i <= runs; i++)
    times.push(await measureCreation({ namespace: `ready-time-${i}`, name: "shop" }));
  const path = writeBenchmarkResult({
    name: "ready-time",
    rows: [
      ...summariseMeasurements(
        "apply to Ready",
        "ms",
        times.map(({ readyMs }) => readyMs),
      ),
      ...summariseMeasurements(
        "apply to healthy",
        "ms",
        times.map(({ healthyMs }) => healthyMs),
      ),
    ],
  });
  printCompletedStep(`results: ${path}`);
}

async function measureCreation(ref: ClusterRef): Promise<CreationTimes> {
  await deleteNamespace(ref.namespace);
  await ensureNamespace(ref.namespace);
  await sleep(2000); // Excludes the creation of the namespace's service account and certificates.
  try {
    const from = Date.now();
    await applyExampleCluster(ref.namespace);
    const ready = waitFor("the Ready condition", { deadlineMs: 180_000, intervalMs: 100 }, async () => {
      const condition = (await readCluster(ref))?.status?.conditions?.find(({ type }) => type === "Ready");
      return condition?.status === "True"
        ? { value: Date.now() - from }
        : `Ready: ${condition?.message ?? "absent"}`;
    });
    const healthy = waitForHealthyCluster(ref, {
      deadlineMs: 180_000,
      onSnapshot: createClusterProgressPrinter((line) => printProgressLine(styleDim(line))),
    });
    const [readyMs] = await Promise.all([ready, healthy]);
    const times = { readyMs, healthyMs: Date.now() - from };
    printCompletedStep(
      `${ref.namespace}: Ready after ${formatMsAsSeconds(times.readyMs)}, healthy after ${formatMsAsSeconds(times.healthyMs)}`,
    );
    return times;
  } finally {
    await deleteNamespace(ref.namespace);
  }
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
