/** Injects an endurance run's incidents and requests its operations. Nothing here repairs the cluster. */
import { LABEL } from "../../api/kinds/labels";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { API_VERSION } from "../../api/kinds/names";
import * as faults from "../../sandbox/faults";
import { applyManifests, kubectl, kubectlJson } from "../../sandbox/kube";
import { waitForHealthyCluster } from "../kit/cluster/read";
import { getPrimaryAndTerm } from "../kit/faults/incident";
import { sleep, waitFor } from "../kit/waits";
import { ENDURANCE_CLUSTER, queryAsAdministrator } from "./dataset";
import type { IncidentKind, PlannedIncident } from "./plan";
import { cancelInPlaceRestore, recoverDroppedTable } from "./restores";
import type { FinishedIncident } from "./verdict";

const { namespace, name: cluster } = ENDURANCE_CLUSTER;
/** Long enough to clone an instance on a busy machine. */
export const RECOVERY_TIMEOUT_MS = 600_000;
const SLOW_DISK_WRITES_PER_SECOND = 30;
/** Each of these gets a GTID on a replica, although it changes no data. */
const REPLICA_STATEMENTS = ["FLUSH STATUS", "FLUSH TABLES bulk_updates"];
const STALLS = { count: 4, pauseMs: 5_000 };

/** Returns the operation's name. */
async function createOperation(spec: Omit<MySQLOperation["spec"], "cluster">): Promise<string> {
  const name = `${spec.type}-${Date.now()}`;
  const metadata = { name, namespace };
  await applyManifests([
    { apiVersion: API_VERSION, kind: "MySQLOperation", metadata, spec: { cluster, ...spec } },
  ]);
  return name;
}

/** @throws Error with the operation's result unless it succeeds. */
async function waitForOperation(name: string): Promise<void> {
  const status = await waitFor(name, { deadlineMs: RECOVERY_TIMEOUT_MS, intervalMs: 2_000 }, async () => {
    const { status } = await kubectlJson<MySQLOperation>(["-n", namespace, "get", "mysqloperation", name]);
    return status && /Succeeded|Failed|Cancelled/.test(status.phase ?? "")
      ? { value: status }
      : `${status?.phase}`;
  });
  if (status.phase !== "Succeeded") throw new Error(`the operation ${name} failed: ${status.result}`);
}

interface IncidentTarget {
  /** As "namespace/name". */
  readonly pod: string;
  readonly node: string;
  readonly ip: string;
  readonly durationMs: number;
  readonly storePid: number;
  /** Injects a fault, and reverts it after the planned duration. */
  readonly hold: (inject: () => unknown, revert: () => unknown) => Promise<void>;
}

const deletePods = (inNamespace: string, selector: string): Promise<string> =>
  kubectl(["-n", inNamespace, "delete", "pods", "-l", selector, "-o", "name"], { timeoutMs: 120_000 }).then(
    (deleted) => deleted || Promise.reject(new Error(`no pod matches ${selector}`)),
  );

const INJECTORS: Readonly<Record<IncidentKind, (target: IncidentTarget) => Promise<unknown>>> = {
  "mysqld-sigkill": ({ pod }) => faults.killPodProcess(pod, "mysqld"),
  "agent-sigkill": ({ pod }) => faults.killPodProcess(pod, "agent"),
  "pod-deleted": ({ pod }) => faults.deletePod(pod),
  "node-drained": ({ node, hold }) =>
    hold(
      () => faults.drainNode(node, `${LABEL.cluster}=${cluster}`),
      () => faults.uncordonNode(node),
    ),
  "pod-frozen": ({ pod, hold }) =>
    faults.preparePodFreeze(pod).then(({ inject, revert }) => hold(inject, revert)),
  "cable-pulled": ({ pod, hold }) =>
    hold(
      () => faults.partitionPod(pod, { direction: "both" }),
      () => faults.healPodPartitions(pod),
    ),
  "node-lost": ({ node, hold }) =>
    hold(
      () => faults.disconnectNode(node),
      () => faults.reconnectNode(node),
    ),
  "slow-disk": async ({ pod, hold }) => {
    const { inject, revert } = await faults.prepareDiskThrottle(pod, "/data", SLOW_DISK_WRITES_PER_SECOND);
    await hold(inject, revert);
  },
  switchover: () => createOperation({ type: "switchover" }).then(waitForOperation),
  "api-server-frozen": ({ hold }) => hold(faults.freezeApiServer, faults.resumeApiServer),
  "store-frozen": ({ storePid, hold }) =>
    hold(
      () => process.kill(storePid, "SIGSTOP"),
      () => process.kill(storePid, "SIGCONT"),
    ),
  "controller-deleted": () => deletePods("pepr-system", "app=pepr-porpoise-watcher"),
  "archiver-deleted": () => deletePods(namespace, `${LABEL.component}=archive`),
  "statements-on-replica": async ({ ip }) => {
    for (const sql of REPLICA_STATEMENTS) await queryAsAdministrator(sql, ip);
  },
  "repeated-stalls": async (target) => {
    for (let stall = 0; stall < STALLS.count; stall++) {
      await INJECTORS["pod-frozen"](target);
      await sleep(STALLS.pauseMs);
    }
  },
  "restore-cancelled": ({ durationMs }) => cancelInPlaceRestore(durationMs),
  "table-recovered": recoverDroppedTable,
};

/** The cluster can look healthy for this long after a fault. */
const DETECTION_MS = 5_000;

/**
 * Passes a failed injection or operation to `recordProblem`, so that the rest of the run is not lost.
 * @throws WaitTimeoutError if the cluster does not recover by itself.
 */
export async function runIncident(
  plan: PlannedIncident,
  storePid: number,
  recordProblem: (cause: unknown) => void,
): Promise<FinishedIncident> {
  const before = await waitForHealthyCluster(ENDURANCE_CLUSTER, { deadlineMs: RECOVERY_TIMEOUT_MS });
  const { primary } = getPrimaryAndTerm(before);
  const pod = before.pods.find(({ instance }) => (instance === primary) === (plan.targetRole === "primary"));
  // The operation is created first, because the incident may freeze the API server.
  const rotation =
    plan.rotates && (await createOperation({ type: "rotate", rotate: { what: plan.rotates } }));
  const startedAtMs = Date.now();
  await INJECTORS[plan.kind]({
    pod: `${namespace}/${pod?.name}`,
    node: pod?.node ?? "",
    ip: pod?.ip ?? "",
    durationMs: plan.durationMs,
    storePid,
    async hold(inject, revert) {
      try {
        await inject();
        await sleep(plan.durationMs);
      } finally {
        await revert();
      }
    },
  }).catch(recordProblem);
  await sleep(DETECTION_MS);
  await waitForHealthyCluster(ENDURANCE_CLUSTER, { deadlineMs: RECOVERY_TIMEOUT_MS });
  const recoveredAtMs = Date.now();
  if (rotation) await waitForOperation(rotation).catch(recordProblem);
  return { ...plan, startedAtMs, recoveredAtMs };
}
