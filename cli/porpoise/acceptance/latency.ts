/** Measures the two latencies that every commit waits for: the disk's and the network's. */
import { LABEL } from "../../../api/kinds/labels";
import { AGENT_HEALTH_PORT } from "../../../api/wire/agent";
import { SLOW_FSYNC_MS } from "../../../api/wire/diskProbe";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { POD_PATHS } from "../../../api/wire/paths";
import { formatCount } from "../../../utils/formatCount";
import { buildRunningProgress, buildSucceededProgress } from "../../plugin/actions/progress";
import { callAgentViaExec } from "../../plugin/framework/agent";
import { CliError } from "../../plugin/framework/errors";
import { QUICKSTART_CLUSTER_NAME } from "../quickstart/clients";
import { listInstancePods } from "../quickstart/failoverTest";
import { execInMysqlContainer } from "../quickstart/pods";
import { waitForOutcome, type AcceptanceRun } from "./testRun";

/** A change of primary takes about 26 round trips (docs/failover.md), so this adds half a second to it. */
export const SLOW_ROUND_TRIP_MS = 20;
const ROUND_TRIP_SAMPLES = 21;
/** An agent reports its fsync latency after five probes, which are five seconds apart. */
const FSYNC_WAIT = { timeoutMs: 120_000, intervalMs: 5_000 };

/** Prints the median duration of a TCP handshake with the address in its argument, in milliseconds. */
const ROUND_TRIP_SCRIPT = `(async () => {
  const times = [];
  while (times.length < ${ROUND_TRIP_SAMPLES}) {
    const start = performance.now();
    const socket = require("node:net").connect(${AGENT_HEALTH_PORT}, process.argv[1]);
    socket.setTimeout(5000, () => socket.destroy(new Error("the connection to " + process.argv[1] + " timed out")));
    await require("node:events").once(socket, "connect");
    times.push(performance.now() - start);
    socket.destroy();
  }
  console.log(times.sort((a, b) => a - b)[times.length >> 1]);
})().catch((error) => { console.error(error.message); process.exit(1); });`;

type Latencies = readonly (readonly [where: string, ms: number])[];

/** Pure. @throws CliError unless every latency is below the limit */
export function evaluateLatencies(subject: string, latencies: Latencies, limitMs: number): string {
  const values = latencies.map(([where, ms]) => `${ms.toFixed(1)} ms ${where}`).join(", ");
  const message = `${subject}: ${values || "no measurement"}. The limit is ${limitMs} ms`;
  if (latencies.length === 0 || !latencies.every(([, ms]) => ms < limitMs)) throw new CliError(message);
  return message;
}

/** Reads the probe with which each agent detects a slow disk. */
export async function checkFsync(run: AcceptanceRun): Promise<string> {
  const { api, call, namespace } = run;
  const latencies: [string, number][] = [];
  for (const { metadata } of await listInstancePods(api, namespace)) {
    const instance = metadata.labels?.[LABEL.member] ?? "";
    const member = { cluster: QUICKSTART_CLUSTER_NAME, namespace, instance };
    const observe = async () => {
      const { diskProbe } = (await callAgentViaExec(call, member, { path: "/v1/status" })) as MemberStatus;
      if (!diskProbe) return buildRunningProgress(`Waiting for the disk probe of ${instance}`);
      latencies.push([`on ${instance}`, diskProbe.fsyncMs]);
      return buildSucceededProgress("measured");
    };
    await waitForOutcome(run, observe, FSYNC_WAIT);
  }
  return evaluateLatencies("Median fsync", latencies, SLOW_FSYNC_MS);
}

/** Measures from each instance to the next, which covers all pairs of three instances. */
export async function checkNetwork({ api, call, namespace }: AcceptanceRun): Promise<string> {
  const pods = await listInstancePods(api, namespace);
  const latencies: [string, number][] = [];
  for (const [index, { metadata }] of pods.entries()) {
    const peer = pods[(index + 1) % pods.length];
    const command = [`${POD_PATHS.bin}/node`, "-e", ROUND_TRIP_SCRIPT, peer?.status?.podIP ?? ""];
    const output = await execInMysqlContainer(call, { namespace, name: metadata.name }, command);
    const [from, to] = [metadata, peer?.metadata].map((one) => one?.labels?.[LABEL.member]);
    latencies.push([`from ${from} to ${to}`, Number.parseFloat(output)]);
  }
  const nodes = formatCount(new Set(pods.map(({ spec }) => spec?.nodeName)).size, "node");
  return evaluateLatencies(`Median round trip on ${nodes}`, latencies, SLOW_ROUND_TRIP_MS);
}
