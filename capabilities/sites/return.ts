/** A cluster whose writes the other has taken by force: it is brought back as soon as both have a primary. */
import { depositionOf } from "../../api/kinds/deposed";
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { clusterRef, leaderOf, ownLeader, placeIn, type Place } from "../run/otherCluster";
import { bringBack } from "./bringBack";
import "./observed";

export async function returnWriter(context: Context): Promise<Partial<Observed>> {
  const { cluster, members, kube, observed } = context;
  const { epoch = 0, by = "" } = depositionOf(cluster) ?? {};
  const place = placeIn(by);
  const { leader } = members;
  if (!place || !leader) return {};
  if ((leader.site?.taken?.epoch ?? -1) >= epoch) {
    await kube.patch(clusterRef(context), { metadata: { annotations: { [ANNOTATION.deposed]: null } } });
    return {};
  }
  // Without the id the other does not admit this one, or is not there.
  if (leader.site?.phase !== "returns" || observed.site?.followed.clusterId === undefined) return {};
  return step(context, { leader: leader.name, place, epoch });
}

async function step(
  context: Context,
  { leader, place, epoch }: { readonly leader: string; readonly place: Place; readonly epoch: number },
): Promise<Partial<Observed>> {
  const { kube, clusterId, formerClusterIds } = context;
  const by = `${place.namespace}/${place.name}`;
  const { status } = (await kube.get<MySQLCluster>(clusterRef(place))) ?? {};
  const [own, other] = [ownLeader(context, leader), await leaderOf(context, place, status?.primary)];
  if (!own || !other) return { siteChange: `It waits for ${by} to have a primary.` };
  const waitsFor = await bringBack(
    { leader: own, ids: [clusterId, ...formerClusterIds], epoch },
    { leader: other, absent: absentIn(status) },
  ).catch((error: unknown) => `and its own primary to answer: ${errorText(error)}`);
  return waitsFor === undefined ? {} : { siteChange: `It waits for ${by} ${waitsFor}.` };
}

/** Of those that may have led. */
const absentIn = (status: MySQLCluster["status"]): readonly string[] =>
  (status?.members ?? []).flatMap(({ name, ready, role }) =>
    ready === true || role === "witness" || role === "learner" ? [] : [name],
  );
