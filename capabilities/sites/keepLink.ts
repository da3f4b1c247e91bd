/** Maintains the replication link while this cluster replicates from a source or is about to. */
import type { V1Service } from "@kubernetes/client-node";
import { names } from "../../api/kinds/names";
import { farIn, farName, isFar, movesIn, outsideName } from "../../api/kinds/outside";
import { LINK_PORT } from "../../api/wire/link";
import { OUTSIDE_ID } from "../../api/wire/outside";
import type { FollowedSite } from "../../api/wire/site";
import type { Built, KubeObject, Secret } from "../../kube/objects";
import { lendSecrets } from "../backup/jobs/launch";
import { findPlace } from "../backup/jobs/places";
import { storeFor } from "../backup/jobs/source";
import { isStopped } from "../cluster/cluster";
import type { Context } from "../run/context";
import { withForeign, type Observed } from "../run/observed";
import type { Place } from "../run/otherCluster";
import { accessSecret, findFar, findNear, type FoundSite } from "../run/otherSite";
import { findOutside } from "../run/outside";
import { readOwn, removeOwn } from "../run/ownObject";
import { linkDeployment, linkService, sourceIn, type Source } from "./link";
import { otherOf, whyUnfit } from "./other";

const refsOf = (c: string) => ({
  deployment: { apiVersion: "apps/v1", kind: "Deployment", name: names.link(c) },
  service: { apiVersion: "v1", kind: "Service", name: names.link(c) },
  secret: { apiVersion: "v1", kind: "Secret", name: names.link(c) },
});

/** Runs before the intents are sent to the members. */
export async function keepLink(context: Context): Promise<Partial<Observed>> {
  const { cluster, initialised } = context;
  const place = otherOf(cluster);
  if (!place && cluster.spec.replicaOf === undefined) return withoutSpec(context);
  const name = nameOf(context, place);
  // An initialised cluster does not bootstrap from the source. It starts replicating after a switchover.
  const begins = cluster.spec.replicaOf !== undefined && !initialised ? { begins: true } : {};
  if (isStopped(cluster)) {
    await removeOwn(context, refsOf(context.name).deployment);
    return { site: { name, followed: begins } };
  }
  const found = movesIn(cluster.spec) && !place ? await toOutside(context) : await toCluster(context, place);
  if ("waitsFor" in found) {
    const site = { name, followed: begins, waitsFor: found.waitsFor };
    if (found.isRefused !== true) return { site };
    await removeLink(context);
    return { site, siteFault: `Replication from ${name} is stopped. Waiting for ${found.waitsFor}.` };
  }
  const foreign = await apply(context, found);
  const followed = { ...begins, ...found.followed, ...(await addressOf(context)) };
  const { executed } = found;
  return {
    site: { name, followed, ...(executed !== undefined && { executed }) },
    ...withForeign(context, foreign),
  };
}

function nameOf({ cluster: { spec } }: Context, place: Place | undefined): string {
  if (place) return `${place.namespace}/${place.name}`;
  return isFar(spec) ? farName(spec) : outsideName(spec.replicaOf);
}

/**
 * A link to another Kubernetes cluster is left unchanged until the switchover completes, because the spec no
 * longer describes it.
 */
async function withoutSpec(context: Context): Promise<Partial<Observed>> {
  const refs = refsOf(context.name);
  // The Deployment is deleted last, so without it there is nothing to clean up.
  if (!(await readOwn(context, refs.deployment))) return {};
  const { source: name = "" } = context.cluster.status?.replicaOf ?? {};
  const far = farIn(name);
  if (far) {
    const followed = { clusterId: far.clusterId, isFar: far.isReached, hasArchive: true };
    return { site: { name, followed: { ...followed, ...(await addressOf(context)) } } };
  }
  await removeLink(context);
  return {};
}

async function removeLink(context: Context): Promise<void> {
  const { service, secret, deployment } = refsOf(context.name);
  for (const ref of [service, secret, deployment]) await removeOwn(context, ref);
}

interface Found {
  readonly source: Source;
  readonly followed: FollowedSite;
  readonly secrets?: Secret[];
  readonly executed?: string;
}

/** `isRefused`: the source must not be replicated, so a link that already runs has to stop. */
type Sought = Found | { readonly waitsFor: string; readonly isRefused?: boolean };

async function apply(context: Context, { source, secrets = [] }: Found) {
  const { cluster, applier, settings, kube, name, namespace } = context;
  const foreign = await applier.all([
    ...secrets,
    linkService(context),
    linkDeployment(cluster, source, settings),
  ]);
  const { store } = source;
  const owner =
    store?.home === undefined ? undefined : await readOwn<KubeObject>(context, refsOf(name).deployment);
  if (store && owner) await lendSecrets(kube, { name: names.link(name), namespace, store }, owner);
  return foreign;
}

/** `place` is undefined for a source in another Kubernetes cluster. */
async function toCluster(context: Context, place: Place | undefined): Promise<Sought> {
  const { cluster, kube, namespace } = context;
  const site = await (place ? findNear(context, place) : findFar(context));
  if ("waitsFor" in site) return { waitsFor: site.waitsFor, isRefused: site.denial !== undefined };
  const unfit = site.cluster && whyUnfit(site.cluster);
  if (unfit !== undefined) return { waitsFor: unfit, isRefused: true };
  const { store: wanted } = cluster.spec.replicaOf ?? {};
  const named = wanted === undefined ? undefined : storeFor(cluster, wanted);
  const store = named && ("waitsFor" in named ? named : await findPlace(kube, named, namespace));
  if (store && "waitsFor" in store) return store;
  return {
    source: sourceIn(cluster, site, store),
    followed: followedOf(site, store !== undefined),
    secrets: site.primary ? [accessSecret(context, site)] : [],
    ...executedBy(site),
  };
}

const followedOf = ({ clusterId, cluster, primary }: FoundSite, hasArchive: boolean): FollowedSite => ({
  clusterId,
  ...(!cluster && primary && { isFar: true }),
  ...(hasArchive && { hasArchive }),
});

async function toOutside(context: Context): Promise<Sought> {
  const { replicaOf = {} } = context.cluster.spec;
  const source = await findOutside(context, replicaOf);
  const { databases } = replicaOf;
  return "waitsFor" in source
    ? source
    : { source, followed: { clusterId: OUTSIDE_ID, ...(databases && { databases }) } };
}

async function addressOf(context: Context): Promise<Pick<FollowedSite, "host" | "port">> {
  const service = await readOwn<Built<V1Service>>(context, refsOf(context.name).service);
  const { clusterIP: host = "" } = service?.spec ?? {};
  return host === "" ? {} : { host, port: LINK_PORT };
}

function executedBy({ cluster }: FoundSite): Pick<Observed["site"], "executed"> {
  const { members = [], primary } = cluster?.status ?? {};
  const { executed } = members.find(({ name }) => name === primary) ?? {};
  return executed === undefined ? {} : { executed };
}
