/** Keeps the way to the other cluster, for as long as this one follows it or is about to. */
import type { V1Service } from "@kubernetes/client-node";
import { names } from "../../api/kinds/names";
import { movesIn, outsideName } from "../../api/kinds/outside";
import { LINK_PORT } from "../../api/wire/link";
import { OUTSIDE_ID } from "../../api/wire/outside";
import type { FollowedSite } from "../../api/wire/site";
import type { Built, Secret } from "../../kube/objects";
import { isStopped } from "../cluster/cluster";
import type { Context } from "../run/context";
import { withForeign, type Observed } from "../run/observed";
import type { Place } from "../run/otherCluster";
import { findOutside } from "../run/outside";
import { readOwn, removeOwn } from "../run/ownObject";
import { linkDeployment, linkSecret, linkService, sourceIn, type Source } from "./link";
import { otherOf, readOther, type Other } from "./other";

const refsOf = (c: string) => ({
  deployment: { apiVersion: "apps/v1", kind: "Deployment", name: names.link(c) },
  service: { apiVersion: "v1", kind: "Service", name: names.link(c) },
  secret: { apiVersion: "v1", kind: "Secret", name: names.link(c) },
});

/** Comes before the members are told what they are. */
export async function keepLink(context: Context): Promise<Partial<Observed>> {
  const { cluster, applier, settings, initialised } = context;
  const refs = refsOf(context.name);
  const place = otherOf(cluster);
  if (!place && !movesIn(cluster.spec)) {
    // While it is there, what came with it is looked for.
    if (!(await readOwn(context, refs.deployment))) return {};
    await removeOwn(context, refs.service);
    await removeOwn(context, refs.secret);
    await removeOwn(context, refs.deployment);
    return {};
  }
  const name = place ? `${place.namespace}/${place.name}` : outsideName(cluster.spec);
  // What has data of its own begins nothing: it follows when it has given the writes away.
  const begins = cluster.spec.replicaOf !== undefined && !initialised ? { begins: true } : {};
  if (isStopped(cluster)) {
    await removeOwn(context, refs.deployment);
    return { site: { name, followed: begins } };
  }
  const found = place ? await toCluster(context, place) : await toOutside(context);
  if ("waitsFor" in found) return { site: { name, followed: begins, waitsFor: found.waitsFor } };
  const { source, clusterId, secrets = [], executed } = found;
  const foreign = await applier.all([
    ...secrets,
    linkService(context),
    linkDeployment(cluster, source, settings),
  ]);
  const service = await readOwn<Built<V1Service>>(context, refs.service);
  const followed = { ...begins, clusterId, ...addressIn(service) };
  return {
    site: { name, followed, ...(executed !== undefined && { executed }) },
    ...withForeign(context, foreign),
  };
}

type Found =
  | { readonly waitsFor: string }
  | {
      readonly source: Source;
      readonly clusterId: string;
      readonly secrets?: Secret[];
      readonly executed?: string;
    };

async function toCluster(context: Context, place: Place): Promise<Found> {
  const other = await readOther(context.kube, place, context.cluster);
  if ("waitsFor" in other) return other;
  const source = sourceIn(context.name, other);
  return { source, clusterId: other.clusterId, secrets: [linkSecret(context, other)], ...executedBy(other) };
}

async function toOutside(context: Context): Promise<Found> {
  const source = await findOutside(context);
  return "waitsFor" in source ? source : { source, clusterId: OUTSIDE_ID };
}

const addressIn = (service: Built<V1Service> | undefined): Pick<FollowedSite, "host" | "port"> => {
  const { clusterIP: host = "" } = service?.spec ?? {};
  return host === "" ? {} : { host, port: LINK_PORT };
};

function executedBy({ cluster: { status } }: Other): Pick<Observed["site"], "executed"> {
  const { executed } = status?.members?.find(({ name }) => name === status.primary) ?? {};
  return executed === undefined ? {} : { executed };
}
