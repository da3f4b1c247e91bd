/** Measures an idle cluster's CPU and memory usage, heartbeats and API server calls. */
import { AGENT_HEALTH_PORT } from "../../../api/wire/agent";
import { kubectl } from "../../../sandbox/kube";
import { summariseMeasurements, type BenchmarkResultRow } from "../../kit/command/result";
import { computeCpuPercent, readPodProcessUsage } from "../../kit/cluster/usage";
import { MYSQL_POD_PROCESSES } from "../../../sandbox/faults";
import type { InstancePodSnapshot } from "../../kit/cluster/snapshot";
import { sleep } from "../../kit/waits";
import { sumMetricSamples } from "./prometheusText";

const MIB = 1024 ** 2;

/** Includes Kubernetes' own calls. Subtract the rate without a MySQL cluster to get that cluster's share. */
export interface ApiCallRate {
  /** Reads and writes per second, excluding watches. */
  readonly perSecond: number;
}

/** Measures the call rate over `ms`. WATCH and CONNECT requests are excluded because they rarely complete. */
export async function measureApiCallRate(ms: number): Promise<ApiCallRate> {
  const before = await countCalls();
  const from = Date.now();
  await sleep(ms);
  const calls = (await countCalls()) - before;
  // Subtracts the request that read the metrics.
  return { perSecond: Math.max(0, calls - 1) / ((Date.now() - from) / 1000) };
}

async function countCalls(): Promise<number> {
  const text = await kubectl(["get", "--raw", "/metrics"]);
  return sumMetricSamples(
    text,
    "apiserver_request_total",
    ({ verb }) => verb !== "WATCH" && verb !== "CONNECT",
  );
}

/** Measures the agents' heartbeat rate and each process's resource usage over `ms` without writes. */
export async function measureIdleCluster(
  namespace: string,
  pods: readonly InstancePodSnapshot[],
  ms: number,
): Promise<BenchmarkResultRow[]> {
  const read = (): Promise<Awaited<ReturnType<typeof readPodProcessUsage>>[]> =>
    Promise.all(pods.map(({ name }) => readPodProcessUsage(`${namespace}/${name}`)));
  const [usageBefore, beatsBefore, from] = [await read(), await countHeartbeats(pods), Date.now()];
  await sleep(ms);
  const [usage, beats] = [await read(), await countHeartbeats(pods)];
  const elapsedMs = Date.now() - from;
  return [
    ...summariseMeasurements("heartbeats of the cluster", "1/s", [
      (beats - beatsBefore) / (elapsedMs / 1000),
    ]),
    ...MYSQL_POD_PROCESSES.flatMap((kind) => [
      ...summariseMeasurements(
        `${kind} CPU`,
        "% of a core",
        usage.flatMap((one, i) => computeCpuPercent(usageBefore[i]?.[kind], one[kind], elapsedMs) ?? []),
      ),
      ...summariseMeasurements(
        `${kind} memory`,
        "MiB",
        usage.flatMap((one) => (one[kind] ? [one[kind].rssBytes / MIB] : [])),
      ),
    ]),
  ];
}

async function countHeartbeats(pods: readonly InstancePodSnapshot[]): Promise<number> {
  const texts = await Promise.all(
    pods.map(async ({ ip = "" }) => (await fetch(`http://${ip}:${AGENT_HEALTH_PORT}/metrics`)).text()),
  );
  const sent = (text: string): number =>
    sumMetricSamples(
      text,
      "porpoise_messages_total",
      ({ type, direction }) => type === "heartbeat" && direction === "out",
    );
  return texts.reduce((sum, text) => sum + sent(text), 0);
}
