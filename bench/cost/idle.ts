/** Measures an idle cluster's CPU and memory usage, heartbeats and API server calls. */
import { HEALTH_PORT } from "../../api/wire/agent";
import { kubectl } from "../../sandbox/kube";
import { row, type Row } from "../../testkit/command/result";
import { cpuPercent, podUsage } from "../../testkit/cluster/usage";
import { PROCESSES } from "../../sandbox/faults";
import type { PodView } from "../../testkit/cluster/view";
import { sleep } from "../../testkit/waits";
import { sumSamples } from "./exposition";

const MIB = 1024 ** 2;

/** Includes Kubernetes' own calls. Subtract the rate without a MySQL cluster to get that cluster's share. */
export interface Calls {
  /** Reads and writes per second, excluding watches. */
  readonly perSecond: number;
}

/** Measures the call rate over `ms`. WATCH and CONNECT requests are excluded because they rarely complete. */
export async function apiCalls(ms: number): Promise<Calls> {
  const before = await countCalls();
  const from = Date.now();
  await sleep(ms);
  const calls = (await countCalls()) - before;
  // Subtracts the request that read the metrics.
  return { perSecond: Math.max(0, calls - 1) / ((Date.now() - from) / 1000) };
}

async function countCalls(): Promise<number> {
  const text = await kubectl(["get", "--raw", "/metrics"]);
  return sumSamples(text, "apiserver_request_total", ({ verb }) => verb !== "WATCH" && verb !== "CONNECT");
}

/** Measures the agents' heartbeat rate and each process's resource usage over `ms` without writes. */
export async function idleRows(namespace: string, pods: readonly PodView[], ms: number): Promise<Row[]> {
  const read = (): Promise<Awaited<ReturnType<typeof podUsage>>[]> =>
    Promise.all(pods.map(({ name }) => podUsage(`${namespace}/${name}`)));
  const [usageBefore, beatsBefore, from] = [await read(), await heartbeats(pods), Date.now()];
  await sleep(ms);
  const [usage, beats] = [await read(), await heartbeats(pods)];
  const passed = Date.now() - from;
  return [
    ...row("heartbeats of the cluster", "1/s", [(beats - beatsBefore) / (passed / 1000)]),
    ...PROCESSES.flatMap((kind) => [
      ...row(
        `${kind} CPU`,
        "% of a core",
        usage.flatMap((one, i) => cpuPercent(usageBefore[i]?.[kind], one[kind], passed) ?? []),
      ),
      ...row(
        `${kind} memory`,
        "MiB",
        usage.flatMap((one) => (one[kind] ? [one[kind].rssBytes / MIB] : [])),
      ),
    ]),
  ];
}

async function heartbeats(pods: readonly PodView[]): Promise<number> {
  const texts = await Promise.all(
    pods.map(async ({ ip = "" }) => (await fetch(`http://${ip}:${HEALTH_PORT}/metrics`)).text()),
  );
  const sent = (text: string): number =>
    sumSamples(
      text,
      "porpoise_messages_total",
      ({ type, direction }) => type === "heartbeat" && direction === "out",
    );
  return texts.reduce((sum, text) => sum + sent(text), 0);
}
