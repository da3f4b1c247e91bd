/** Bootstraps a cluster by cloning the cluster in `bootstrap.clone`, or the one that it replicates from. */
import { names } from "../../api/kinds/names";
import { cloningOf } from "../backup/jobs/cloning";
import type { Context } from "../run/context";
import { accessSecret, findFollowed, findNear, placeNamed, type SoughtSite } from "../run/otherSite";
import { removeOwn } from "../run/ownObject";
import { repeated, type Sought } from "./firstVolume";

export function findCopied(context: Context): Promise<SoughtSite> {
  const place = placeNamed(context.cluster, context.cluster.spec.bootstrap?.clone);
  return place ? findNear(context, place, "clone") : findFollowed(context);
}

export async function findClone(context: Context): Promise<Sought> {
  const site = await findCopied(context);
  if ("waitsFor" in site) {
    if (site.denial) await forgetAccess(context);
    return site;
  }
  const cloning = cloningOf(context.cluster, site);
  if (!("config" in cloning)) return cloning;
  // A replica cluster already has this Secret for its replication link.
  if (context.cluster.spec.replicaOf === undefined) await context.applier.all([accessSecret(context, site)]);
  return {
    command: "clone",
    ...cloning,
    place: { place: {} },
    mark: `cluster ${site.name}`,
    doing: `Cloning cluster ${site.name}`,
    failed: "The initial clone failed",
    ...repeated(context),
  };
}

/** Once the clone is complete, this namespace must no longer have access to the source cluster. */
export async function forgetAccess(context: Context): Promise<void> {
  if (context.cluster.spec.replicaOf === undefined)
    await removeOwn(context, { apiVersion: "v1", kind: "Secret", name: names.link(context.name) });
}
