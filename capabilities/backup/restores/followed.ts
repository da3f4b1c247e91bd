/** `spec.followed`: the data that are prepared are a copy of the cluster that this one follows. */
import { depositionOf } from "../../../api/kinds/deposed";
import type { Context } from "../../run/context";
import { placeIn } from "../../run/otherCluster";
import { findFollowed, findNear } from "../../run/otherSite";
import { cloningOf, type Cloning } from "../jobs/cloning";

export async function findCloning(
  context: Context,
): Promise<
  (Cloning & { readonly name: string }) | { readonly waitsFor: string } | { readonly failure: string }
> {
  const { cluster } = context;
  const writer = placeIn(depositionOf(cluster)?.by);
  if (!writer && cluster.spec.replicaOf === undefined) return { failure: `${context.name} follows nobody.` };
  const site = await (writer ? findNear(context, writer) : findFollowed(context));
  if ("waitsFor" in site) return site;
  const cloning = cloningOf(cluster, site);
  return "config" in cloning ? { ...cloning, name: site.name } : cloning;
}
