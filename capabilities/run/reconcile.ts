/**
 * Reconciles one cluster: reads the current state, runs every reconciler, and writes the status once. It is
 * level-triggered and idempotent.
 */
import type { ClusterEvent } from "../../api/kinds/events";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { API_VERSION } from "../../api/kinds/names";
import { instanceNames, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { formatDenial } from "../../api/kinds/problem";
import { isAccepted } from "../../api/kinds/acceptedSpec";
import { defaulted, type Cluster } from "../cluster/cluster";
import { ensureIdentity, identityPatch, recoveredIdentity, type Identity } from "../cluster/identity";
import { foreignVolumes, isForeign, type ClusterIds } from "../cluster/intent";
import { readOptionFiles, withFileOptions, type FoundOptions } from "../cluster/optionFiles";
import { formerVolumes } from "../cluster/formerVolumes";
import { leads } from "../cluster/members/leadership";
import { readPrevious } from "../cluster/previousSpec";
import { callOffCollector, isHeldBack, isLeaving } from "../cluster/protection";
import { readSecrets } from "../cluster/secrets";
import { refusalOf } from "../../kube/errors";
import { recordEvents } from "../../kube/events";
import { refOf } from "../../kube/objects";
import { recordApprovals } from "./approvals";
import { DisruptionGuard, guardedPorts } from "./disruption";
import { blind, missing, pause, refuse, remove } from "./heldCluster";
import { holdUncheckedUpgrade } from "./heldUpgrade";
import { inheriting } from "./inherited";
import { keepingEngine, noteEngine } from "./keptEngine";
import type { Observed } from "./observed";
import { HAND_OVER_MS, SOON_MS } from "./pace";
import type { Ports } from "./ports";
import type { RunResult } from "./queue";
import { runReconcilers, silentAgents } from "./runReconcilers";
import { comeAgainMs, statusOf } from "./status/status";
import { writeStatus } from "./writeStatus";
import type { Kube } from "../../kube/port";
import { errorText } from "../../api/kinds/errorText";
import { formatCount } from "../../lib/formatCount";

/** Throws the reconcilers' errors only after writing the status, so that the work queue retries. */
export async function reconcile(common: Ports, key: string): Promise<RunResult | undefined> {
  const [namespace = "", name = ""] = key.split("/");
  const ref = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace, name };
  const found = await common.kube.get<MySQLCluster>(ref);
  if (!found) return missing(common, key);
  const stored = await recordApprovals(common, found);
  const cluster = defaulted(stored);
  const general = inheriting(common, cluster.spec.inheritedMetadata);
  const ports = await keepingEngine(general, cluster).catch((error: unknown) =>
    blind(general, cluster, [error]),
  );
  if (isLeaving(cluster)) return remove(ports, cluster);
  if (isHeldBack(cluster) && (await callOffCollector(ports.kube, cluster)))
    return { requeueAfterMs: SOON_MS };
  if (cluster.spec.paused) return pause(ports, cluster);
  const refused =
    (isAccepted(stored) ? undefined : await refusalNow(ports, stored)) ??
    (await formerVolumes(ports.kube, stored));
  if (refused !== undefined) return refuse(ports, cluster, refused);
  const files = await readOptionFiles(ports, cluster).catch((error: unknown) =>
    blind(ports, cluster, [error]),
  );
  if ("error" in files) return refuse(ports, cluster, files.error);
  return maintain(ports, await noteEngine(ports, cluster), files);
}

/** Returns the denial that the webhook would have given, if any. */
const refusalNow = async (ports: Ports, stored: MySQLCluster): Promise<string | undefined> =>
  formatDenial(ports.rules(stored, await readPrevious(ports, stored)));

async function maintain(ports: Ports, stored: Cluster, files: FoundOptions): Promise<RunResult | undefined> {
  const { kube, now, reconcilers } = ports;
  const byName = await readSecrets(kube, stored).catch((error: unknown) => blind(ports, stored, [error]));
  const identity = await ensureIdentity(kube, stored, byName);
  const requested = withFileOptions(defaulted(identity.cluster), files);
  const { cluster, settings } = holdUncheckedUpgrade(requested, ports.settings);
  if (identity.origin !== "known") await recordEvents(ports, cluster, [created(cluster, identity)], now());
  const { initialised, clusterId, formerClusterIds } = identity;
  const ids = { clusterId, formerClusterIds };
  const ran = await runAll({ ...ports, settings }, cluster, { ...ids, initialised, secrets: byName });
  const { observed, failed } = ran;
  // Without the instances' state, the rest of the status would be misleading.
  if (!observed.instances) return blind(ports, cluster, failed);
  const members = observed.instances.flatMap(({ member }) => (member ? [member] : []));
  const recovered = recoveredIdentity(identity, members);
  if (recovered) return adopt(ports, cluster, { identity, recovered, restore: observed.exchange?.name });
  const known = { ...ids, initialised: initialised || hasPrimary(observed, ids) };
  await rememberPrimary(kube, cluster, known);
  // During an in-place restore, one member already has the next cluster ID.
  const message = observed.exchange?.closed ? undefined : foreignVolumes(cluster.metadata.name, ids, members);
  const blocker = message === undefined ? {} : { blocker: { reason: "ForeignVolumes", message } as const };
  const before =
    identity.origin === "kept" ? { ...cluster, status: { phase: "Creating" as const } } : cluster;
  const facts = { ...known, observed, ...blocker, refusal: refusalOf(failed) };
  const status = statusOf(reconcilers, before, { ...facts, settings, now: now() });
  await writeStatus(ports, cluster, { status, observed });
  await observed.operation?.end?.();
  if (failed.length > 0) throw new AggregateError(failed, messages(failed));
  return nextRun(comeAgainMs(reconcilers, status, observed), ran.isHandingOver);
}

function nextRun(requeueAfterMs: number | undefined, isHandingOver: boolean): RunResult | undefined {
  if (isHandingOver) return { requeueAfterMs: HAND_OVER_MS, isPause: true };
  return requeueAfterMs === undefined ? undefined : { requeueAfterMs };
}

/** Runs every reconciler with clients that allow at most one disruption. */
async function runAll(
  ports: Ports,
  cluster: Cluster,
  known: Identity & { readonly secrets: Awaited<ReturnType<typeof readSecrets>> },
): Promise<Awaited<ReturnType<typeof runReconcilers>> & { readonly isHandingOver: boolean }> {
  const { namespace, name } = cluster.metadata;
  let instances: readonly string[] | undefined;
  // Until the instances have been observed, every name is treated as an instance's.
  const disruption = new DisruptionGuard((one) => instances?.includes(one) ?? true);
  const own = { ...ports, ...guardedPorts(ports, disruption), disruption, now: ports.now() };
  const result = await runReconcilers(
    ports.reconcilers,
    { ...own, ...known, cluster, name, namespace },
    {
      ...(ports.meter && { meter: ports.meter }),
      found: (observed) => void (instances = observed.instances?.map((one) => one.name)),
    },
  );
  ports.meter?.agents(`${namespace}/${name}`, silentAgents(result.observed));
  return { ...result, isHandingOver: disruption.isHandingOver };
}

/** Ignores members whose volumes belong to another cluster. */
function hasPrimary({ instances = [] }: Partial<Observed>, ids: ClusterIds): boolean {
  return instances.some(
    ({ member }) => member !== undefined && leads(member) && !isForeign(member, ids) && !isToBegin(member),
  );
}

/** The member must replicate from another cluster, but has not recorded that in its data yet (agent/site). */
const isToBegin = ({ site }: MemberStatus): boolean => site?.phase === "follows" && site.writer === undefined;

/**
 * Adopts the new cluster ID after a recovery from quorum loss or an in-place restore. The next reconcile
 * sends it to the other members.
 */
async function adopt(
  { kube, log, now }: Ports,
  cluster: Cluster,
  {
    identity,
    recovered,
    restore,
  }: { readonly identity: Identity; readonly recovered: Identity; readonly restore: string | undefined },
): Promise<RunResult> {
  await rememberPrimary(kube, cluster, recovered);
  if (restore !== undefined) return { requeueAfterMs: SOON_MS }; // A restore emits its own events.
  const message = `Recovered from quorum loss: the cluster ID changed from ${identity.clusterId} to ${recovered.clusterId}. The other members will be rebuilt from the primary.`;
  await recordEvents({ kube, log }, cluster, [{ reason: "Recovered", message }], now());
  return { requeueAfterMs: SOON_MS };
}

/** Must precede the status write, so that a cluster that had a primary is never bootstrapped again. */
async function rememberPrimary(kube: Kube, cluster: Cluster, identity: Identity): Promise<void> {
  const patch = identityPatch(cluster, identity);
  if (patch) await kube.patch(refOf(cluster), patch);
}

type Origins = Awaited<ReturnType<typeof ensureIdentity>>;

function created(cluster: Cluster, { origin, found, clusterId }: Origins): ClusterEvent {
  const { metadata, spec } = cluster;
  const size = formatCount(spec.instances, "instance");
  const what = `${metadata.name}: MySQL ${spec.version}, ${size}, topology ${spec.topology}.`;
  const volumes = found.volumes ?? [];
  if (origin === "kept") {
    const empty = instanceNames(cluster).filter((instance) => !volumes.includes(instance));
    const begin =
      empty.length > 0 ? ` No volume was found for ${empty.join(", ")}, which will start empty.` : "";
    const whose = `Reusing cluster ID ${clusterId} and the retained volumes of ${volumes.join(", ")}.`;
    return { reason: "Created", message: `Creating cluster ${what} ${whose}${begin}` };
  }
  const former = found.systemSecret?.metadata.annotations?.[ANNOTATION.clusterId];
  const keys =
    former === undefined
      ? ""
      : ` No volumes of the previous cluster ${former} remain, so only its passwords are reused.`;
  return { reason: "Created", message: `Creating cluster ${what}${keys}` };
}

function messages(failed: readonly unknown[]): string {
  return failed.map(errorText).join("; ");
}
