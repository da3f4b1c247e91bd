/** The only place that writes a MySQLCluster's status. It also emits the events for the change. */
import type { Cluster } from "../cluster/cluster";
import { deletionBlockedEvents } from "../cluster/protection";
import { recordEvents } from "../../kube/events";
import { refOf } from "../../kube/objects";
import { mergePatch } from "../../kube/patch";
import { withApprovals } from "./approvals";
import type { Observed } from "./observed";
import type { Ports } from "./ports";
import { dampStatus } from "./status/damped";
import { eventsOf } from "./status/events";
import type { Status } from "./status/facts";

export async function writeStatus(
  { kube, log, now, reconcilers }: Ports,
  cluster: Cluster,
  { status, observed }: { readonly status: Status; readonly observed: Partial<Observed> },
): Promise<void> {
  const { uid } = cluster.metadata;
  const patch = mergePatch(
    cluster.status,
    dampStatus(cluster.status, withApprovals(cluster, status), { now: now(), uid }),
  );
  if (patch) await kube.patchStatus(refOf(cluster), patch);
  const changes = eventsOf(reconcilers, { before: cluster.status, after: status, observed });
  await recordEvents({ kube, log }, cluster, [...deletionBlockedEvents(cluster), ...changes], now());
}
