/**
 * Records the finalizer, the cluster ID and whether the cluster has ever had a primary, before anything is
 * created for it. These are metadata, because a status can be lost (in an etcd restore, or when a tool copies
 * the object), and a cluster that loses its ID or is bootstrapped twice loses data.
 *
 * A MySQLCluster that is recreated over retained volumes adopts the ID stored on Secret `<c>-system`.
 */
import { randomUUID } from "node:crypto";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { ANNOTATION, FINALIZER, LABEL } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { openMembers } from "./members/leadership";
import { guardSiteRole } from "./siteRole";
import { parseIds, volumesOf } from "./retainedSecrets";
import { type KubeObject, refOf, type Secret } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { isInPods } from "../../api/kinds/podData";

export interface Identity {
  readonly clusterId: string;
  readonly initialised: boolean;
  /** The IDs that the cluster had before recoveries, oldest first. */
  readonly formerClusterIds: readonly string[];
}

/** The objects from which a missing cluster ID can be recovered. */
export interface IdentityClues {
  readonly systemSecret?: Secret;
  /** The instances that have a data volume. Not looked up if the MySQLCluster already has an ID. */
  readonly volumes?: readonly string[];
}

/** "known": recorded on the MySQLCluster. "kept": adopted from retained volumes. "new": not assigned yet. */
export type Origin = "known" | "kept" | "new";

/** False for a newly created object without the annotation, because the status in a manifest is ignored. */
export function knowsItself({ metadata, status }: MySQLCluster): boolean {
  return metadata.annotations?.[ANNOTATION.clusterId] !== undefined || status?.clusterId !== undefined;
}

/**
 * A retained ID is ignored if no volume remains. Otherwise the members would wait forever to join a cluster
 * that no longer exists.
 */
export function knownIdentity(
  cluster: MySQLCluster,
  { systemSecret, volumes }: IdentityClues,
): Omit<Identity, "clusterId"> & { readonly origin: Origin; readonly clusterId?: string } {
  const kept = systemSecret?.metadata.annotations ?? {};
  if (knowsItself(cluster)) return { origin: "known", ...ownIdentity(cluster, kept) };
  const clusterId = kept[ANNOTATION.clusterId];
  if (clusterId === undefined || (volumes ?? []).length === 0)
    return { origin: "new", initialised: false, formerClusterIds: [] };
  const formerClusterIds = parseIds(kept[ANNOTATION.formerClusterIds]);
  return {
    origin: "kept",
    clusterId,
    formerClusterIds,
    initialised: kept[ANNOTATION.initialised] !== "false",
  };
}

function ownIdentity(
  { metadata: { annotations = {} }, status }: MySQLCluster,
  kept: Readonly<Record<string, string>>,
): Omit<Identity, "clusterId"> & { readonly clusterId?: string } {
  const stored = kept[ANNOTATION.clusterId];
  const clusterId = annotations[ANNOTATION.clusterId] ?? stored ?? status?.clusterId;
  const said = [
    annotations[ANNOTATION.initialised],
    clusterId === stored ? kept[ANNOTATION.initialised] : "",
  ];
  const former = annotations[ANNOTATION.formerClusterIds] ?? kept[ANNOTATION.formerClusterIds];
  return {
    clusterId,
    initialised: said.includes("true") || (status?.term ?? 0) >= 1,
    formerClusterIds: former === undefined ? (status?.formerClusterIds ?? []) : parseIds(former),
  };
}

/** Returns undefined if the metadata is up to date. */
export function identityPatch({ metadata }: MySQLCluster, identity: Identity): object | undefined {
  const { finalizers = [], labels = {}, annotations = {}, resourceVersion, name } = metadata;
  const wanted: Record<string, string> = { [ANNOTATION.clusterId]: identity.clusterId };
  if (identity.initialised) wanted[ANNOTATION.initialised] = "true";
  if (identity.formerClusterIds.length > 0)
    wanted[ANNOTATION.formerClusterIds] = identity.formerClusterIds.join(",");
  const missing = Object.entries(wanted).filter(([key, value]) => annotations[key] !== value);
  const complete = finalizers.includes(FINALIZER) && labels[LABEL.cluster] === name && missing.length === 0;
  if (complete) return undefined;
  return {
    metadata: {
      resourceVersion, // The patch replaces the whole list, so a concurrent write must cause a conflict.
      finalizers: [...new Set([...finalizers, FINALIZER])],
      labels: { [LABEL.cluster]: name },
      annotations: wanted,
    },
  };
}

/**
 * Returns the new identity after an administrator has recovered from quorum loss (`POST /v1/recover`). Only a
 * primary is trusted, and only if it lists the current ID among its former IDs.
 */
export function recoveredIdentity(
  { clusterId: ours, formerClusterIds }: Identity,
  members: readonly MemberStatus[],
): Identity | undefined {
  const leader = openMembers(members).find(
    ({ clusterId, formerClusterIds: former = [] }) => clusterId !== ours && former.includes(ours),
  );
  if (leader?.clusterId === undefined) return undefined;
  const all = [...formerClusterIds, ours, ...(leader.formerClusterIds ?? [])];
  return { clusterId: leader.clusterId, initialised: true, formerClusterIds: [...new Set(all)] };
}

/** Writes any missing metadata. Returns the identity, its origin and sources, and the stored object. */
export async function ensureIdentity(
  kube: Kube,
  cluster: MySQLCluster,
  secrets: ReadonlyMap<string, Secret>,
): Promise<
  Identity & { readonly cluster: MySQLCluster; readonly origin: Origin; readonly found: IdentityClues }
> {
  const listed = secrets.get(names.systemSecret(cluster.metadata.name));
  const found = knowsItself(cluster) ? { systemSecret: listed } : await look(kube, cluster, listed);
  const { origin, clusterId = randomUUID(), ...rest } = knownIdentity(cluster, found);
  const initialised = rest.initialised || (await hasServed(kube, cluster, clusterId));
  const identity = { clusterId, ...rest, initialised };
  const patch = identityPatch(cluster, identity);
  const stored = patch ? await kube.patch<MySQLCluster>(refOf(cluster), patch) : cluster;
  return { ...identity, cluster: await guardSiteRole(kube, stored, identity), origin, found };
}

/** Searches by name, because a Secret or volume that was restored from a backup may have no labels. */
async function look(
  kube: Kube,
  { metadata }: MySQLCluster,
  listed: Secret | undefined,
): Promise<IdentityClues> {
  const { name, namespace } = metadata;
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: names.systemSecret(name) };
  const claims = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace };
  const [systemSecret, found] = await Promise.all([
    listed ?? kube.get<Secret>(ref),
    kube.list<KubeObject>(claims),
  ]);
  return { systemSecret, volumes: volumesOf(name, found) };
}

/**
 * Detects that an emptyDir cluster had a primary while the controller was down, from the EndpointSlice that a
 * primary writes before clients can reach it. No volume records that, and a second bootstrap would replace a
 * cluster that has data with an empty one.
 */
async function hasServed(
  kube: Pick<Kube, "get">,
  { metadata: { name, namespace }, spec }: Pick<MySQLCluster, "metadata" | "spec">,
  clusterId: string,
): Promise<boolean> {
  if (!isInPods(spec)) return false;
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const slice = await kube.get<KubeObject>({ ...ref, name: names.primarySlice(name) });
  return slice?.metadata.annotations?.[ANNOTATION.clusterId] === clusterId;
}
