/**
 * `make bench-import`: compares `kubectl porpoise import` with piping the same dump into `mysql` through the same
 * `kubectl exec`, on a cluster of one instance. The two take turns at going first.
 */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { getKubectlTarget } from "../../sandbox/kube";
import { runHostCommand } from "../../scripts/lib/run";
import { applyCluster, deleteNamespace } from "../kit/cluster/create";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { waitForHealthyCluster, type ClusterRef } from "../kit/cluster/read";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import { summariseMeasurements, writeBenchmarkResult } from "../kit/command/result";
import {
  printCompletedStep,
  reportCommandFailure,
  runTimedStep,
  SANDBOX_TROUBLESHOOTING_HINTS,
} from "../kit/command/terminal";
import { buildKubectlPlugin } from "../kit/plugin/program";
import { createSeededRandom } from "../kit/random";

const SHOP: ClusterRef = { namespace: "bench-import", name: "shop" };
const SEED = 96;
const LIMIT_MS = 3_600_000;
const WORDS = 'order parcel it\\\'s zwölf address invoice; \\"paid\\" street\\n returned 2026 customer'.split(
  " ",
);

/** Yields a dump in the layout of mysqldump, with statements of 1 MiB and rows of about 250 bytes. */
function* generateDump(mebibytes: number): Generator<string> {
  const random = createSeededRandom(SEED);
  const below = (limit: number): number => Math.floor(random() * limit);
  yield `-- MySQL dump 10.13
/*!40014 SET UNIQUE_CHECKS=0, FOREIGN_KEY_CHECKS=0 */;
/*!40101 SET SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
CREATE TABLE orders (id BIGINT PRIMARY KEY, customer INT, total DECIMAL(10,2), placed DATETIME, note TEXT);
LOCK TABLES orders WRITE;\n`;
  for (let [statements, id] = [0, 0]; statements < mebibytes; statements += 1) {
    const rows: string[] = [];
    for (let bytes = 0; bytes < 2 ** 20; bytes += Buffer.byteLength(rows.at(-1) ?? "") + 1) {
      const note = Array.from({ length: 26 }, () => WORDS[below(WORDS.length)]).join(" ");
      rows.push(`(${++id},${below(1e6)},${below(1e5) / 100},'2026-01-${10 + below(19)} 12:00:00','${note}')`);
    }
    yield `INSERT INTO orders VALUES ${rows.join(",")};\n`;
  }
  yield "UNLOCK TABLES;\n-- Dump completed\n";
}

async function measure(directory: string, rounds: number): Promise<Record<"import" | "pipe", number[]>> {
  const { kubectl, kubeconfig } = getKubectlTarget();
  const PATH = [await buildKubectlPlugin(), dirname(kubectl), process.env["PATH"]].join(":");
  const plugin = (line: string): Promise<string> =>
    runHostCommand("sh", ["-c", `kubectl-porpoise -n ${SHOP.namespace} ${line}`], {
      cwd: directory,
      env: { PATH, KUBECONFIG: kubeconfig },
      timeoutMs: LIMIT_MS,
    });
  const commands = { import: "import shop dump.sql", pipe: "sql shop < dump.sql" };
  const seconds = { import: [] as number[], pipe: [] as number[] };
  const checksums = new Set<string>();
  for (let round = 0; round < rounds; round += 1)
    for (const method of round % 2 === 0 ? (["import", "pipe"] as const) : (["pipe", "import"] as const)) {
      const startedAtMs = performance.now();
      await plugin(commands[method]);
      seconds[method].push((performance.now() - startedAtMs) / 1_000);
      printCompletedStep(`round ${round + 1}, ${method}: ${seconds[method][round]?.toFixed(1)} s`);
      checksums.add(await plugin("sql shop -- -N -e 'CHECKSUM TABLE orders; DROP TABLE orders' < /dev/null"));
    }
  if (checksums.size !== 1)
    throw new Error(`the loads gave different checksums: ${[...checksums].join(" ")}`);
  return seconds;
}

async function main(): Promise<void> {
  const [mebibytes, rounds] = [
    readPositiveNumberFromEnv("MIB", 1_024),
    readPositiveNumberFromEnv("ROUNDS", 3),
  ];
  if (process.env["DEPLOYED"] !== "1") await ensureInstalledInSandbox(runTimedStep);
  const directory = mkdtempSync(join(tmpdir(), "porpoise-import-"));
  try {
    // Every load stays in the binary log.
    const size = `${2 + Math.ceil((mebibytes * (3 * rounds + 2)) / 1_024)}Gi`;
    await applyCluster(SHOP, { instances: 1, storage: { size } });
    await writeFile(join(directory, "dump.sql"), generateDump(mebibytes));
    await waitForHealthyCluster(SHOP, { deadlineMs: 600_000, instances: 1 });
    const seconds = await measure(directory, rounds);
    const ratios = seconds.import.map((value, round) => value / (seconds.pipe[round] ?? NaN));
    const rows = [
      ...summariseMeasurements("dump size", "MiB", [statSync(join(directory, "dump.sql")).size / 2 ** 20]),
      ...summariseMeasurements("kubectl porpoise import", "s", seconds.import),
      ...summariseMeasurements("piped into mysql", "s", seconds.pipe),
      ...summariseMeasurements("import / piped", "ratio", ratios),
    ];
    printCompletedStep(`import / piped, n=${rounds}: ${ratios.map((ratio) => ratio.toFixed(2)).join(", ")}`);
    const path = writeBenchmarkResult({ name: "import", seed: SEED, rows });
    printCompletedStep(`results: ${path}`);
  } finally {
    rmSync(directory, { recursive: true });
    await deleteNamespace(SHOP.namespace, 600_000);
  }
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
