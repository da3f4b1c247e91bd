/**
 * `make bench-ready-time`: measures the time from `kubectl apply` until a three-instance cluster is Ready.
 * Runs N times, each in a separate namespace.
 */
import { awaitHealthy, readCluster, type ClusterRef } from "../testkit/cluster/read";
import { applyExample, deleteNamespace, ensureNamespace } from "../testkit/cluster/create";
import { install } from "../testkit/cluster/install";
import { progressPrinter } from "../testkit/cluster/progress";
import { row, writeResult } from "../testkit/command/result";
import { setting } from "../testkit/command/setting";
import { dim, done, fail, LOOK, note, seconds, step } from "../testkit/command/terminal";
import { waitFor, sleep } from "../testkit/waits";

interface Times {
  /** Time until `kubectl wait --for=condition=Ready` would return. */
  readonly readyMs: number;
  /** Time until every pod is also Ready and both Services have the correct endpoints. */
  readonly wholeMs: number;
}

async function main(): Promise<void> {
  const runs = setting("N", 3);
  await install(step);
  const times: Times[] = [];
  for (let i = 1; i <= runs; i++) times.push(await measure({ namespace: `ready-time-${i}`, name: "shop" }));
  const path = writeResult({
    name: "ready-time",
    seed: null,
    rows: [
      ...row(
        "apply to Ready",
        "ms",
        times.map(({ readyMs }) => readyMs),
      ),
      ...row(
        "apply to healthy",
        "ms",
        times.map(({ wholeMs }) => wholeMs),
      ),
    ],
    lost: 0,
    divergent: 0,
    falseFailovers: 0,
    faults: 0,
  });
  done(`results: ${path}`);
}

async function measure(ref: ClusterRef): Promise<Times> {
  await deleteNamespace(ref.namespace);
  await ensureNamespace(ref.namespace);
  await sleep(2000); // Excludes the creation of the namespace's service account and certificates.
  try {
    const from = Date.now();
    await applyExample(ref.namespace);
    const ready = waitFor("the Ready condition", { deadlineMs: 180_000, everyMs: 100 }, async () => {
      const condition = (await readCluster(ref))?.status?.conditions?.find(({ type }) => type === "Ready");
      return condition?.status === "True"
        ? { value: Date.now() - from }
        : `Ready: ${condition?.message ?? "absent"}`;
    });
    const whole = awaitHealthy(ref, {
      deadlineMs: 180_000,
      onView: progressPrinter((line) => note(dim(line))),
    });
    const [readyMs] = await Promise.all([ready, whole]);
    const times = { readyMs, wholeMs: Date.now() - from };
    done(`${ref.namespace}: Ready after ${seconds(times.readyMs)}, healthy after ${seconds(times.wholeMs)}`);
    return times;
  } finally {
    await deleteNamespace(ref.namespace);
  }
}

main().catch((cause: unknown) => fail(cause, LOOK));
