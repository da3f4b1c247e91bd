/** Makes the primary fail twice while clients write, and verifies every acknowledged row on every instance. */
import { setTimeout as sleep } from "node:timers/promises";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { toObjectRef, type Pod } from "../../../lib/kube/objects";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
} from "../../plugin/actions/progress";
import { waitForCompletion } from "../../plugin/actions/waitForCompletion";
import type { CliKubeClient, CommandInvocation } from "../../plugin/framework/command";
import { CliError } from "../../plugin/framework/errors";
import {
  buildQuickstartReaderPod,
  buildQuickstartWriterPod,
  describeLostRows,
  parseAcknowledgedRows,
  QUICKSTART_CLUSTER_NAME,
  type AcknowledgedRow,
  type ClientPodSettings,
} from "./clients";
import { deletePrimaryPod, killMysqldInPod, measureFailover } from "./failures";
import { readPodLog } from "./pods";

/** Allows time for adding a node and pulling the image. */
const FIRST_WRITE_TIMEOUT_MS = 600_000;

interface FailoverTestListener {
  /** Receives each result as a sentence. */
  readonly print: (line: string) => void;
  readonly onFirstWrite?: () => void;
}

/** @throws CliError if the cluster does not recover, or loses a row */
export async function runFailoverTest(
  call: CommandInvocation,
  namespace: string,
  { print, onFirstWrite }: FailoverTestListener,
): Promise<void> {
  const { api } = await call.connect();
  const settings = await readClientSettings(api, namespace);
  const writers = buildQuickstartWriterPod(settings);
  const probes = {
    getCluster: () => readTestCluster(api, namespace),
    readWriterLog: () => readPodLog(api, writers),
  };
  try {
    await recreatePod(api, writers);
    await waitForFirstWrite(call, writers);
    onFirstWrite?.();
    for (const [title, fault] of [
      ["Killed mysqld on the primary", killMysqldInPod],
      ["Deleted the primary's pod", deletePrimaryPod],
    ] as const) {
      const { from, to, downtimeMs, recoveryMs } = await measureFailover(call, fault, probes);
      const recoverySeconds = (recoveryMs / 1_000).toFixed(0);
      print(
        `${title}: ${from} -> ${to}, ${downtimeMs} ms of write downtime, fully recovered after ${recoverySeconds} s`,
      );
    }
    print(await verifyRows(call, settings, parseAcknowledgedRows(await probes.readWriterLog())));
  } finally {
    await api.delete(toObjectRef(writers));
  }
}

export async function readTestCluster(api: CliKubeClient, namespace: string): Promise<MySQLCluster> {
  const name = QUICKSTART_CLUSTER_NAME;
  const found = await api.get<MySQLCluster>({
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    namespace,
    name,
  });
  if (!found) throw new CliError(`MySQLCluster ${namespace}/${name} was deleted during the test`);
  return found;
}

export const listInstancePods = (api: CliKubeClient, namespace: string): Promise<Pod[]> =>
  api.list<Pod>({
    apiVersion: "v1",
    kind: "Pod",
    namespace,
    labels: { [LABEL.cluster]: QUICKSTART_CLUSTER_NAME, [LABEL.component]: "instance" },
  });

/** Clients use the image of the MySQL container, which the nodes have already pulled. */
export async function readClientSettings(api: CliKubeClient, namespace: string): Promise<ClientPodSettings> {
  const name = resourceNames.pod(resourceNames.instance(QUICKSTART_CLUSTER_NAME, 0));
  const { spec } = (await api.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace, name })) ?? {};
  const image = spec?.containers.find((one) => one.name === "mysql")?.image;
  if (image === undefined) throw new CliError(`pod ${name} not found in namespace ${namespace}`);
  return { namespace, image, imagePullSecrets: spec?.imagePullSecrets };
}

/** Replaces any pod left over from an earlier run. */
async function recreatePod(api: CliKubeClient, pod: Pod): Promise<void> {
  await api.delete(toObjectRef(pod));
  for (let tries = 0; !(await api.create(pod)); tries++) {
    if (tries > 60)
      throw new CliError(
        `pod ${pod.metadata.name} from an earlier run is still terminating; try again when it is gone`,
      );
    await sleep(500);
  }
}

async function waitForFirstWrite({ connect, host }: CommandInvocation, pod: Pod): Promise<void> {
  const { api } = await connect();
  const untilMs = host.nowMs() + FIRST_WRITE_TIMEOUT_MS;
  for (;;) {
    const log = await readPodLog(api, pod).catch(() => []);
    if (parseAcknowledgedRows(log).length > 0) return;
    if (host.signal.aborted || host.nowMs() > untilMs)
      throw new CliError(
        `no write was acknowledged: ${log.at(-1) ?? `see kubectl -n ${pod.metadata.namespace} describe pods`}`,
      );
    await host.pause(250);
  }
}

/** @throws CliError unless every instance has every acknowledged row */
async function verifyRows(
  call: CommandInvocation,
  settings: ClientPodSettings,
  rows: readonly AcknowledgedRow[],
): Promise<string> {
  const { api } = await call.connect();
  const pods = await listInstancePods(api, settings.namespace);
  if (pods.length === 0)
    throw new CliError(`cannot verify the data: cluster ${QUICKSTART_CLUSTER_NAME} has no instance pods`);
  const hosts = Object.fromEntries(
    pods.map(({ metadata, status }) => [metadata.name.replace(/-0$/, ""), status?.podIP ?? ""]),
  );
  const readers = buildQuickstartReaderPod(settings, hosts);
  await recreatePod(api, readers);
  try {
    const getProgress = ({ status }: Pod) => {
      if (status?.phase === "Succeeded") return buildSucceededProgress("read");
      return status?.phase === "Failed"
        ? buildFailedProgress("failed to read the rows from the instances")
        : buildRunningProgress("Verifying the rows on all instances");
    };
    await waitForCompletion(call, readers, { getProgress, timeoutMs: 120_000 });
    call.host.signal.throwIfAborted();
    const lost = describeLostRows(rows, await readPodLog(api, readers));
    if (lost.length > 0) throw new CliError(`acknowledged rows are missing: ${lost.join(", ")}`);
    return `No data was lost: all ${rows.length} acknowledged rows were found on ${pods.length} of ${pods.length} instances`;
  } finally {
    await api.delete(toObjectRef(readers));
  }
}
