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
import { readUsage } from "../testkit/cluster/usage";
import { publishResult, row, writeResult, type Row } from "../testkit/command/result";
import { setting } from "../testkit/command/setting";
import { done, fail, LOOK, note, step } from "../testkit/command/terminal";
import { installMonitoring } from "../testkit/monitoring/packages";
import { letExporterIn, Started, startMetrics, type Pod } from "../testkit/monitoring/processes";
import { startPrometheus, type Prometheus } from "../testkit/monitoring/prometheus";
import { Cluster, connectApp, type Instance } from "../testkit/process/cluster";
import { PATIENT } from "../testkit/process/options";
import { printLogs } from "../testkit/process/spokenLogs";
import { sleep, waitUntil } from "../testkit/waits";

const DAY_S = 86_400;
const MIB = 1024 ** 2;
/** Prometheus defaults to 60 s, and the Prometheus Operator to 30 s. */
const INTERVAL_S = 15;

async function main(): Promise<void> {
  const [writes, rounds, ms] = [setting("WRITES", 50), setting("ROUNDS", 4), setting("MS", 30_000)];
  await installMonitoring();
  const cluster = await Cluster.start({ net: 60, template: true, ...PATIENT });
  const started = new Started(await mkdtemp(join(tmpdir(), "porpoise-day-")));
  try {
    const primary = await cluster.settled();
    await cluster.putIntent({ initialised: true });
    const application = await Application.start(primary, writes);
    await letExporterIn(cluster);
    const pod = await startMetrics(started, cluster, 29_144);
    const target = { honor_labels: true, static_configs: [{ targets: [new URL(pod.url).host] }] };
    const prometheus = await startPrometheus(started, {
      port: 29_195,
      intervalSeconds: INTERVAL_S,
      scrapes: [{ job_name: "mysql", ...target }],
    });
    await waitUntil(
      "the first Prometheus scrape",
      async () => (await prometheus.ask("up == 1")).length === 1,
    );
    const found: Seen[] = [];
    for (let round = 0; round < rounds; round += 1)
      for (const isWatched of round % 2 === 0 ? [false, true] : [true, false]) {
        await printLogs(cluster, isWatched ? { slow: {}, audit: true } : undefined);
        prometheus.rest(!isWatched);
        await sleep(2_000);
        const name = `round ${round + 1}: ${isWatched ? "monitoring on" : "monitoring off"}`;
        found.push(await step(name, () => watch(cluster, pod, { ms, isWatched })));
      }
    prometheus.rest(false);
    application.stop();
    const rows = [...ofCpu(found), ...ofLogs(found), ...(await ofSeries(prometheus))];
    const none = { lost: 0, divergent: 0, falseFailovers: 0, faults: 0 };
    const path = writeResult({ name: "day", seed: null, rows, ...none });
    publishResult("day");
    rows.forEach(({ row: name, p50, unit }) => note(`${name}: ${p50} ${unit}`));
    done(`results: ${path}`);
  } finally {
    await started.close();
    await cluster.close();
    await rm(started.directory, { recursive: true, force: true });
  }
}

/** Inserts rows at a fixed rate and reconnects every second. */
class Application {
  private isOver = false;

  static async start(primary: Instance, writes: number): Promise<Application> {
    const own = new Application();
    const letsIn = (): Promise<boolean> =>
      connectApp(primary.host, 10_000).then((one) => (one.destroy(), true));
    await waitUntil("the application account to accept logins", letsIn);
    await primary.sql("CREATE TABLE app.orders (id BIGINT PRIMARY KEY AUTO_INCREMENT, what VARCHAR(100))");
    void own.work(primary, writes);
    return own;
  }

  stop(): void {
    this.isOver = true;
  }

  private async work(primary: Instance, writes: number): Promise<void> {
    while (!this.isOver) {
      const from = performance.now();
      const client = await connectApp(primary.host, 10_000);
      for (let written = 0; written < writes && !this.isOver; written += 1) {
        await client.query("INSERT INTO orders (what) VALUES (REPEAT('x', 80))");
        await sleep(Math.max(0, from + ((written + 1) * 1_000) / writes - performance.now()));
      }
      await client.end();
    }
  }
}

interface Seen {
  readonly isWatched: boolean;
  readonly seconds: number;
  /** CPU time of all members and of the metrics pod. */
  readonly cpuMs: number;
  /** Bytes logged by all members, by log type. */
  readonly printed: ReadonlyMap<string, number>;
}

async function watch(
  cluster: Cluster,
  pod: Pod,
  { ms, isWatched }: { readonly ms: number; readonly isWatched: boolean },
): Promise<Seen> {
  const members = await Promise.all(
    cluster.instances.map(async (one) => [
      ...[one.supervisor?.pid ?? 0, await one.agentPid(), await one.mysqldPid()],
    ]),
  );
  const pids = [...members.flat(), pod.program.pid ?? 0, pod.exporter.pid ?? 0];
  const used = (): number => pids.reduce((sum, pid) => sum + readUsage(pid).cpuMs, 0);
  const ends = cluster.instances.map(({ logFile }) => statSync(logFile).size);
  const [from, before] = [performance.now(), used()];
  await sleep(ms);
  const [cpuMs, passed] = [used() - before, (performance.now() - from) / 1_000];
  const printed = new Map<string, number>();
  cluster.instances.forEach(({ logFile }, at) => {
    const text = readFileSync(logFile).subarray(ends[at]).toString();
    for (const line of text.split("\n").slice(0, -1)) {
      const kind = /^\{"log":"(\w+)"/.exec(line)?.[1] ?? "others";
      printed.set(kind, (printed.get(kind) ?? 0) + Buffer.byteLength(line) + 1);
    }
  });
  return { isWatched, seconds: passed, cpuMs, printed };
}

function ofCpu(all: readonly Seen[]): Row[] {
  const percent = (isIt: boolean): readonly number[] =>
    all.filter(({ isWatched }) => isWatched === isIt).map(({ cpuMs, seconds }) => cpuMs / seconds / 10);
  const [bare, watched] = [percent(false), percent(true)];
  return [
    ...row("CPU of the cluster, not watched", "% of a core", bare),
    ...row("CPU of the cluster, watched", "% of a core", watched),
    ...row(
      "what watching adds",
      "% of a core",
      watched.map((one, at) => one - (bare[at] ?? NaN)),
    ),
  ];
}

function ofLogs(all: readonly Seen[]): Row[] {
  const watched = all.filter(({ isWatched }) => isWatched);
  const kinds = [...new Set(watched.flatMap(({ printed }) => [...printed.keys()]))].sort();
  const aDay = (bytes: number, { seconds }: Seen): number => (bytes / seconds / MIB) * DAY_S;
  const whole = ({ printed }: Seen): number => [...printed.values()].reduce((sum, one) => sum + one, 0);
  return [
    ...row(
      "all logs, a day, without spec.logs",
      "MiB",
      all.filter((one) => !one.isWatched).map((one) => aDay(whole(one), one)),
    ),
    ...kinds.flatMap((kind) =>
      row(
        `log ${kind}, a day`,
        "MiB",
        watched.map((one) => aDay(one.printed.get(kind) ?? 0, one)),
      ),
    ),
  ];
}

/**
 * Estimates storage from a snapshot, which has the format of the blocks that Prometheus writes every two
 * hours.
 */
async function ofSeries(prometheus: Prometheus): Promise<Row[]> {
  const [found] = await prometheus.ask(
    'max_over_time(scrape_samples_post_metric_relabeling{job="mysql"}[1h])',
  );
  const samples = Number(found?.value[1]);
  const folder = await prometheus.snapshot();
  const blocks = readdirSync(folder).map((name) => join(folder, name));
  const sizeOf = (path: string): number =>
    statSync(path).isDirectory()
      ? readdirSync(path).reduce((sum, name) => sum + sizeOf(join(path, name)), 0)
      : statSync(path).size;
  const sum = (of: (block: string) => number): number => blocks.reduce((all, one) => all + of(one), 0);
  const stored = sum((block) => {
    const meta = JSON.parse(readFileSync(join(block, "meta.json"), "utf8")) as {
      readonly stats: { readonly numSamples: number };
    };
    return meta.stats.numSamples;
  });
  const each = sum((block) => sizeOf(join(block, "chunks"))) / stored;
  const index = sum((block) => sizeOf(join(block, "index")));
  const aDay = (samples * DAY_S) / INTERVAL_S;
  return [
    ...row("series of the cluster", "", [samples]),
    ...row("a sample in Prometheus", "bytes", [each]),
    ...row(`series, a day, asked every ${INTERVAL_S} s`, "MiB", [(aDay * each + index) / MIB]),
  ];
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
