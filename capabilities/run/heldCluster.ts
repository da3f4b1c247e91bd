/**
 * Handles clusters that are not reconciled normally, because they are paused, rejected, being deleted or
 * missing. Each reconciler reports on its pending requests why they are waiting.
 */
import type { ConditionType } from "../../api/kinds/conditions";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { defaulted, type Cluster } from "../cluster/cluster";
import { membersFrom } from "../cluster/members/members";
import { isHeldBack } from "../cluster/protection";
import { readSecrets } from "../cluster/secrets";
import { tearDown } from "../cluster/teardown";
import { errorText } from "../../api/kinds/errorText";
import { refusalOf } from "../../kube/errors";
import { refOf } from "../../kube/objects";
import type { HeldCluster } from "./reconciler";
import { DisruptionGuard, guardedPorts } from "./disruption";
import type { Observed } from "./observed";
import { BUSY_MS } from "./pace";
import { keyOf, type Ports } from "./ports";
import type { RunResult } from "./queue";
import { runReconciler } from "./runReconcilers";
import type { Blocker, Condition, Status } from "./status/facts";
import { statusOf } from "./status/status";
import { writeStatus } from "./writeStatus";

export async function missing(ports: Ports, key: string): Promise<RunResult | undefined> {
  ports.meter?.agents(key, undefined);
  const name = key.split("/")[1] ?? "";
  return hold(ports, { key, waitsFor: `cluster ${name}, which does not exist` });
}

/** Tears down the objects that the garbage collector does not delete. */
export async function remove(ports: Ports, cluster: Cluster): Promise<RunResult | undefined> {
  const { kube, now } = ports;
  await hold(ports, { key: keyOf(cluster), cluster });
  const conditions = restated(ports, cluster, ["Stalled"]);
  await kube.patchStatus(refOf(cluster), { phase: "Deleting", conditions });
  const fresh = (await kube.get<MySQLCluster>(refOf(cluster))) ?? cluster;
  const isDone = await tearDown(kube, defaulted(fresh), now());
  return isDone ? undefined : { requeueAfterMs: BUSY_MS };
}

export async function pause(ports: Ports, cluster: Cluster): Promise<RunResult | undefined> {
  const status: Status = {
    ...cluster.status,
    phase: "Paused",
    ...(isHeldBack(cluster) && { conditions: restated(ports, cluster, ["Stalled"]) }),
    observedGeneration: cluster.metadata.generation,
  };
  await writeStatus(ports, cluster, { status, observed: {} });
  return leaveRunning(ports, cluster, `cluster ${cluster.metadata.name} to be unpaused`);
}

/**
 * Reports the validation error. The pods keep running and certificates are still renewed, so that a rule
 * added in a new release does not take a cluster down months later.
 */
export async function refuse(
  ports: Ports,
  cluster: Cluster,
  refused: string,
): Promise<RunResult | undefined> {
  const term = cluster.status?.term ?? 0;
  const status: Status = {
    ...cluster.status,
    phase: term >= 1 ? cluster.status?.phase : "Failed",
    conditions: restated(ports, cluster, ["Ready", "Stalled"], { reason: "Refused", message: refused }),
    observedGeneration: cluster.metadata.generation,
  };
  await writeStatus(ports, cluster, { status, observed: {} });
  return leaveRunning(ports, cluster, `the invalid spec of cluster ${cluster.metadata.name} to be corrected`);
}

async function leaveRunning(
  ports: Ports,
  cluster: Cluster,
  waitsFor: string,
): Promise<RunResult | undefined> {
  const result = await hold(ports, { key: keyOf(cluster), cluster, waitsFor });
  const again = [result?.requeueAfterMs, await keepAlive(ports, cluster)].filter((ms) => ms !== undefined);
  return again.length === 0 ? undefined : { requeueAfterMs: Math.min(...again) };
}

/** Reports a rejection by the API server in Stalled, keeps the rest of the status, and throws the errors. */
export async function blind(ports: Ports, cluster: Cluster, failed: readonly unknown[]): Promise<never> {
  const refusal = refusalOf(failed);
  const conditions = refusal && restated(ports, cluster, ["Stalled"], refusal);
  const status: Status = { ...cluster.status, ...(conditions && { conditions }) };
  if (conditions) await writeStatus(ports, cluster, { status, observed: {} });
  throw new AggregateError(failed, failed.map(errorText).join("; "));
}

/**
 * Lets each reconciler update its pending requests. Requeues while any remain, because they can be cancelled
 * or time out.
 */
async function hold(ports: Ports, held: Omit<HeldCluster, "now">): Promise<RunResult | undefined> {
  const waits: number[] = [];
  for (const reconciler of ports.reconcilers) {
    const ms = await reconciler.hold?.({ ...held, now: ports.now() }, ports);
    if (ms !== undefined) waits.push(ms);
  }
  return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
}

/** Rebuilds the given conditions without observing the instances, and keeps the others. */
function restated(
  { settings, now, reconcilers }: Ports,
  cluster: Cluster,
  about: readonly ConditionType[],
  blocker?: Blocker,
): Condition[] {
  const { clusterId = "", formerClusterIds = [], term = 0, conditions = [] } = cluster.status ?? {};
  const known = { clusterId, formerClusterIds, initialised: term >= 1, ...(blocker && { blocker }) };
  const status = statusOf(reconcilers, cluster, { ...known, observed: {}, settings, now: now() });
  const isAbout = ({ type }: Condition): boolean => about.some((one) => one === type);
  return [...(status.conditions ?? []).filter(isAbout), ...conditions.filter((one) => !isAbout(one))];
}

/**
 * Runs the reconcilers that running members cannot do without, such as certificate renewal and volume
 * expansion. All of them run before any error is thrown. Returns the shortest requeue delay in ms.
 */
async function keepAlive(ports: Ports, cluster: Cluster): Promise<number | undefined> {
  const { namespace, name } = cluster.metadata;
  const { clusterId = "", formerClusterIds = [], term = 0 } = cluster.status ?? {};
  if (term === 0) return undefined;
  const secrets = await readSecrets(ports.kube, cluster);
  const disruption = new DisruptionGuard();
  const own = { ...guardedPorts(ports, disruption), disruption, secrets, now: ports.now() };
  const context = {
    ...ports,
    ...own,
    clusterId,
    formerClusterIds,
    initialised: true,
    cluster,
    members: membersFrom(cluster, []),
    name,
    namespace,
  };
  let observed: Partial<Observed> = {};
  const failed: unknown[] = [];
  const running = ports.reconcilers.filter(({ alsoWhileHeld }) => alsoWhileHeld);
  for (const reconciler of running) {
    const found = runReconciler(reconciler, { ...context, observed }, ports.meter);
    observed = { ...observed, ...(await found.catch((error: unknown) => void failed.push(error))) };
  }
  if (failed.length > 0) throw new AggregateError(failed, failed.map(errorText).join("; "));
  const waits = running.flatMap(
    (reconciler) => reconciler.comeAgainMs?.(cluster.status ?? {}, observed) ?? [],
  );
  return waits.length === 0 ? undefined : Math.min(...waits);
}
