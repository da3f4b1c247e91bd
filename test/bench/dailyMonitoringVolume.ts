/**
 * `make bench-day`: estimates the daily log and metric volume of a three-instance cluster, and the CPU
 * overhead of monitoring it. The application writes WRITES=50 rows and logs in once per second. Periods with
 * metrics, the slow query log and the audit log alternate with periods without them (ROUNDS=4 of MS=30000
 * each), and the output is extrapolated to a day. Needs no sandbox. Writes out/day.json and
 * docs/figures/day.json.
 */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readProcessUsage } from "../kit/cluster/usage";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../kit/command/result";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
} from "../kit/command/terminal";
import { installMonitoringPackages } from "../kit/monitoring/packages";
import {
  createExporterAccount,
  TestProcessGroup,
  startMetricsPod,
  type LoopbackMetricsPod,
} from "../kit/monitoring/processes";
import { startPrometheus, type TestPrometheus } from "../kit/monitoring/prometheus";
import { type LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../kit/process/cluster";
import { applyLogsSpec } from "../kit/process/applyLogsSpec";
import { sleep, waitUntil } from "../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../kit/loopback/steps";

const DAY_S = 86_400;
const MIB = 1024 ** 2;
/** Prometheus defaults to 60 s, and the Prometheus Operator to 30 s. */
const SCRAPE_INTERVAL_S = 15;

async function main(): Promise<void> {
  const [writes, rounds, durationMs] = [
    readPositiveNumberFromEnv("WRITES", 50),
    readPositiveNumberFromEnv("ROUNDS", 4),
    readPositiveNumberFromEnv("MS", 30_000),
  ];
  await installMonitoringPackages();
  const cluster = await startRelaxedCluster({ subnet: 60 });
  const started = new TestProcessGroup(await mkdtemp(join(tmpdir(), "porpoise-day-")));
  try {
    const primary = await initialiseCluster(cluster);
    const application = await SteadyWriter.start(primary, writes);
    await createExporterAccount(cluster);
    const pod = await startMetricsPod(started, cluster, 29_144);
    const target = { honor_labels: true, static_configs: [{ targets: [new URL(pod.url).host] }] };
    const prometheus = await startPrometheus(started, {
      port: 29_195,
      intervalSeconds: SCRAPE_INTERVAL_S,
      scrapeConfigs: [{ job_name: "mysql", ...target }],
    });
    await waitUntil(
      "the first Prometheus scrape",
      async () => (await prometheus.queryInstant("up == 1")).length === 1,
    );
    const samples: UsageSample[] = [];
    for (let round = 0; round < rounds; round += 1)
      for (const isMonitoringOn of round % 2 === 0 ? [false, true] : [true, false]) {
        await applyLogsSpec(cluster, isMonitoringOn ? { slow: {}, audit: true } : undefined);
        prometheus.setPaused(!isMonitoringOn);
        await sleep(2_000);
        const name = `round ${round + 1}: ${isMonitoringOn ? "monitoring on" : "monitoring off"}`;
        samples.push(
          await runTimedStep(name, () => measureUsage(cluster, pod, { durationMs, isMonitoringOn })),
        );
      }
    prometheus.setPaused(false);
    application.stop();
    const rows = [
      ...buildCpuRows(samples),
      ...buildLogRows(samples),
      ...(await measureSeriesStorage(prometheus)),
    ];
    const path = writeBenchmarkResult({ name: "day", rows });
    publishBenchmarkResult("day");
    rows.forEach(({ row: name, p50, unit }) => printProgressLine(`${name}: ${p50} ${unit}`));
    printCompletedStep(`results: ${path}`);
  } finally {
    await started.close();
    await cluster.close();
    await rm(started.directory, { recursive: true, force: true });
  }
}

/** Inserts rows at a fixed rate and reconnects every second. */
class SteadyWriter {
  private isStopped = false;

  static async start(primary: LoopbackInstance, writes: number): Promise<SteadyWriter> {
    const writer = new SteadyWriter();
    await primary.waitForApplicationLogin();
    await primary.sql("CREATE TABLE app.orders (id BIGINT PRIMARY KEY AUTO_INCREMENT, what VARCHAR(100))");
    void writer.writeUntilStopped(primary, writes);
    return writer;
  }

  stop(): void {
    this.isStopped = true;
  }

  private async writeUntilStopped(primary: LoopbackInstance, writes: number): Promise<void> {
    while (!this.isStopped) {
      const from = performance.now();
      const client = await connectAsApplication(primary.host, 10_000);
      for (let written = 0; written < writes && !this.isStopped; written += 1) {
        await client.query("INSERT INTO orders (what) VALUES (REPEAT('x', 80))");
        await sleep(Math.max(0, from + ((written + 1) * 1_000) / writes - performance.now()));
      }
      await client.end();
    }
  }
}

interface UsageSample {
  readonly isMonitoringOn: boolean;
  readonly seconds: number;
  /** CPU time of all members and of the metrics pod. */
  readonly cpuMs: number;
  /** Bytes logged by all members, by log type. */
  readonly logBytesByType: ReadonlyMap<string, number>;
}

async function measureUsage(
  cluster: LoopbackCluster,
  pod: LoopbackMetricsPod,
  { durationMs, isMonitoringOn }: { readonly durationMs: number; readonly isMonitoringOn: boolean },
): Promise<UsageSample> {
  const members = await Promise.all(
    cluster.instances.map(async (one) => [
      ...[one.supervisor?.pid ?? 0, await one.agentPid(), await one.mysqldPid()],
    ]),
  );
  const pids = [...members.flat(), pod.sidecar.pid ?? 0, pod.exporter.pid ?? 0];
  const readCpuMs = (): number => pids.reduce((sum, pid) => sum + readProcessUsage(pid).cpuMs, 0);
  const logOffsets = cluster.instances.map(({ logFile }) => statSync(logFile).size);
  const [from, before] = [performance.now(), readCpuMs()];
  await sleep(durationMs);
  const [cpuMs, passed] = [readCpuMs() - before, (performance.now() - from) / 1_000];
  const logBytesByType = new Map<string, number>();
  cluster.instances.forEach(({ logFile }, at) => {
    const text = readFileSync(logFile).subarray(logOffsets[at]).toString();
    for (const line of text.split("\n").slice(0, -1)) {
      const kind = /^\{"log":"(\w+)"/.exec(line)?.[1] ?? "others";
      logBytesByType.set(kind, (logBytesByType.get(kind) ?? 0) + Buffer.byteLength(line) + 1);
    }
  });
  return { isMonitoringOn, seconds: passed, cpuMs, logBytesByType };
}

function buildCpuRows(all: readonly UsageSample[]): BenchmarkResultRow[] {
  const percent = (isMonitored: boolean): readonly number[] =>
    all
      .filter(({ isMonitoringOn }) => isMonitoringOn === isMonitored)
      .map(({ cpuMs, seconds }) => cpuMs / seconds / 10);
  const [bare, watched] = [percent(false), percent(true)];
  return [
    ...summariseMeasurements("CPU of the cluster, not watched", "% of a core", bare),
    ...summariseMeasurements("CPU of the cluster, watched", "% of a core", watched),
    ...summariseMeasurements(
      "what watching adds",
      "% of a core",
      watched.map((one, at) => one - (bare[at] ?? NaN)),
    ),
  ];
}

function buildLogRows(all: readonly UsageSample[]): BenchmarkResultRow[] {
  const watched = all.filter(({ isMonitoringOn }) => isMonitoringOn);
  const kinds = [...new Set(watched.flatMap(({ logBytesByType }) => [...logBytesByType.keys()]))].sort();
  const toMibPerDay = (bytes: number, { seconds }: UsageSample): number => (bytes / seconds / MIB) * DAY_S;
  const sumBytes = ({ logBytesByType }: UsageSample): number =>
    [...logBytesByType.values()].reduce((sum, one) => sum + one, 0);
  return [
    ...summariseMeasurements(
      "all logs, a day, without spec.logs",
      "MiB",
      all.filter((one) => !one.isMonitoringOn).map((one) => toMibPerDay(sumBytes(one), one)),
    ),
    ...kinds.flatMap((kind) =>
      summariseMeasurements(
        `log ${kind}, a day`,
        "MiB",
        watched.map((one) => toMibPerDay(one.logBytesByType.get(kind) ?? 0, one)),
      ),
    ),
  ];
}

/**
 * Estimates storage from a snapshot, which has the format of the blocks that Prometheus writes every two
 * hours.
 */
async function measureSeriesStorage(prometheus: TestPrometheus): Promise<BenchmarkResultRow[]> {
  const [found] = await prometheus.queryInstant(
    'max_over_time(scrape_samples_post_metric_relabeling{job="mysql"}[1h])',
  );
  const samples = Number(found?.value[1]);
  const folder = await prometheus.snapshot();
  const blocks = readdirSync(folder).map((name) => join(folder, name));
  const measureBytes = (path: string): number =>
    statSync(path).isDirectory()
      ? readdirSync(path).reduce((sum, name) => sum + measureBytes(join(path, name)), 0)
      : statSync(path).size;
  const sum = (of: (block: string) => number): number => blocks.reduce((all, one) => all + of(one), 0);
  const stored = sum((block) => {
    const meta = JSON.parse(readFileSync(join(block, "meta.json"), "utf8")) as {
      readonly stats: { readonly numSamples: number };
    };
    return meta.stats.numSamples;
  });
  const bytesPerSample = sum((block) => measureBytes(join(block, "chunks"))) / stored;
  const index = sum((block) => measureBytes(join(block, "index")));
  const samplesPerDay = (samples * DAY_S) / SCRAPE_INTERVAL_S;
  return [
    ...summariseMeasurements("series of the cluster", "", [samples]),
    ...summariseMeasurements("a sample in Prometheus", "bytes", [bytesPerSample]),
    ...summariseMeasurements(`series, a day, asked every ${SCRAPE_INTERVAL_S} s`, "MiB", [
      (samplesPerDay * bytesPerSample + index) / MIB,
    ]),
  ];
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
