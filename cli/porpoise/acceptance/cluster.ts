/** Creates the test's cluster, and checks its Services, failover and volume expansion. */
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { toObjectRef } from "../../../lib/kube/objects";
import { getClusterCreationProgress } from "../../plugin/actions/clusters";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  type ActionProgress,
} from "../../plugin/actions/progress";
import { QUICKSTART_INSTANCE_REQUESTS } from "../quickstart/capacity";
import { buildClientPod, QUICKSTART_CLUSTER_NAME } from "../quickstart/clients";
import { readClientSettings, readTestCluster, runFailoverTest } from "../quickstart/failoverTest";
import { listPullSecrets } from "./platform";
import { TEST_STORE_NAME } from "./store";
import { runPod, waitForObject, type AcceptanceRun } from "./testRun";

const INSTANCES = 3;
const GIB = 2 ** 30;
/** Long enough for Kubernetes to retry a transient error. */
const MAX_STALL_MS = 60_000;
/** A new Service may not route to its endpoints yet. */
const SERVICE_ATTEMPTS = 20;

export async function checkCluster(run: AcceptanceRun): Promise<string> {
  const stores = [{ name: TEST_STORE_NAME, ref: { name: TEST_STORE_NAME } }];
  return createClusterAndWait(run, {
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    metadata: { name: QUICKSTART_CLUSTER_NAME, namespace: run.namespace },
    spec: {
      instances: INSTANCES,
      version: run.state.series,
      image: run.image,
      imagePullSecrets: listPullSecrets(run),
      resources: { requests: QUICKSTART_INSTANCE_REQUESTS },
      storage: { size: run.volumeSize, storageClass: run.storageClass },
      ...(run.store && { backup: { stores, archive: { interval: "5s" } } }),
    },
  });
}

/** Gives up on a stalled cluster early, unless an autoscaler could still add a node for it. */
export async function createClusterAndWait(run: AcceptanceRun, cluster: MySQLCluster): Promise<string> {
  const { host } = run.call;
  await run.api.create(cluster);
  let progressedAtMs = host.nowMs();
  return waitForObject(run, cluster, (current) => {
    const stalled = current.status?.conditions?.find(
      ({ type, status }) => type === "Stalled" && status === "True",
    );
    if (!stalled || stalled.reason === "Unschedulable") progressedAtMs = host.nowMs();
    else if (host.nowMs() - progressedAtMs > MAX_STALL_MS) return buildFailedProgress(stalled.message);
    return getClusterCreationProgress(current);
  });
}

/** Connects from a separate pod, as an application does, and expects an instance with the Service's role. */
export async function checkService(run: AcceptanceRun, role: "primary" | "replicas"): Promise<string> {
  const service = resourceNames[`${role}Service`](QUICKSTART_CLUSTER_NAME);
  const [readOnly, wanted] = role === "primary" ? [0, "the primary"] : [1, "a replica"];
  const script = `attempt=0
while [ $((attempt += 1)) -le ${SERVICE_ATTEMPTS} ]; do
  answer=$(ask ${service} "SELECT CONCAT(@@hostname, ' has read_only=', @@read_only)" 2>&1)
  case "$answer" in *" has read_only=${readOnly}") echo "\${answer%% *}"; exit 0 ;; esac
  sleep 1
done
echo "Service ${service} does not route to ${wanted}: \${answer:-the connection timed out}"
exit 1`;
  const settings = await readClientSettings(run.api, run.namespace);
  const [pod] = await runPod(run, buildClientPod(settings, `${role}-client`, script));
  return `Service ${service} routes to ${wanted}, pod ${pod}`;
}

export async function checkFailover({ call, namespace }: AcceptanceRun): Promise<string> {
  const lines: string[] = [];
  await runFailoverTest(call, namespace, { print: (line) => void lines.push(line) });
  return lines.join("\n");
}

export async function checkExpansion(run: AcceptanceRun): Promise<string> {
  const cluster = await readTestCluster(run.api, run.namespace);
  // A provider may have rounded the volumes up, and then a smaller request would expand nothing.
  const sizes = [run.volumeSize, ...(cluster.status?.volumes ?? []).flatMap(({ has }) => has ?? [])];
  const size = `${Math.ceil(Math.max(...sizes.map(parseQuantity)) / GIB) + 1}Gi`;
  await run.api.patch(toObjectRef(cluster), { spec: { storage: { size } } });
  return waitForObject(run, cluster, (current) => getExpansionProgress(current, size));
}

/** Pure. */
export function getExpansionProgress({ status = {} }: MySQLCluster, size: string): ActionProgress {
  const { volumes = [], conditions = [] } = status;
  const failure = conditions.find(({ reason }) => reason === "GrowFailed");
  if (failure) return buildFailedProgress(failure.message);
  const expanded = volumes.filter(
    ({ has = "0", waitsFor }) => waitsFor === undefined && parseQuantity(has) >= parseQuantity(size),
  );
  if (expanded.length === INSTANCES)
    return buildSucceededProgress(`All ${INSTANCES} volumes were expanded online to ${size}`);
  const waitsFor = volumes.find((volume) => volume.waitsFor !== undefined)?.waitsFor;
  return buildRunningProgress(`Expanding the volumes to ${size}`, waitsFor && `waiting for ${waitsFor}`);
}
