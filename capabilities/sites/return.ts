/** Rejoins a cluster that a forced promotion deposed, as soon as both clusters have a primary. */
import { depositionOf } from "../../api/kinds/deposed";
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../api/kinds/names";
import type { KubeObject } from "../../kube/objects";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { clusterRef, farLeader, leaderOf, ownLeader, placeIn, type SiteLeader } from "../run/otherCluster";
import { absentIn, bringBack, type Writing } from "./bringBack";

export async function returnWriter(context: Context): Promise<Partial<Observed>> {
  const { cluster, members, kube, observed } = context;
  const { epoch = 0, by = "" } = depositionOf(cluster) ?? {};
  const { leader } = members;
  if (!leader) return {};
  if ((leader.site?.taken?.epoch ?? -1) >= epoch) {
    await kube.patch(clusterRef(context), { metadata: { annotations: { [ANNOTATION.deposed]: null } } });
    return {};
  }
  // The ID is unknown if the other cluster does not exist or does not trust this one.
  if (leader.site?.phase !== "returns" || observed.site?.followed.clusterId === undefined) return {};
  const siteChange = await step(context, ownLeader(context, leader.name), { by, epoch });
  return siteChange === undefined ? {} : { siteChange };
}

/** Returns a status message if the rejoin is not complete. */
async function step(
  context: Context,
  own: SiteLeader | undefined,
  { by, epoch }: { readonly by: string; readonly epoch: number },
): Promise<string | undefined> {
  const writer = own && (await writerOf(context, own, by));
  if (!own || !writer) return `Waiting for ${by} to have a primary.`;
  try {
    const ids = [context.clusterId, ...context.formerClusterIds];
    const { waitsFor, needsCopy } = await bringBack({ leader: own, ids, epoch }, writer);
    if (needsCopy) return await copyAnew(context, epoch);
    return waitsFor && `Rejoining as a replica of ${by}. Waiting for ${waitsFor}.`;
  } catch (error) {
    return `Cannot rejoin as a replica of ${by} yet: ${errorText(error)}.`;
  }
}

async function writerOf(context: Context, own: SiteLeader, by: string): Promise<Writing | undefined> {
  const place = placeIn(by);
  if (!place) return { leader: farLeader(own), absent: [], notesItself: true };
  const { status } = (await context.kube.get<MySQLCluster>(clusterRef(place))) ?? {};
  const leader = await leaderOf(context, place, status?.primary);
  return leader && { leader, absent: absentIn(status) };
}

/** Uses an in-place restore, which keeps the previous data until the user concludes it. */
async function copyAnew({ kube, name: c, namespace, members }: Context, epoch: number): Promise<string> {
  const name = `${c}-return-${epoch}`;
  const kind = { apiVersion: API_VERSION, kind: MYSQLRESTORE_KIND };
  const restore = await kube.get<MySQLRestore & KubeObject>({ ...kind, namespace, name });
  const spec = { cluster: c, followed: true, confirm: c };
  if (!restore) await kube.create({ ...kind, metadata: { name, namespace }, spec } as KubeObject);
  const { phase, conditions = [] } = restore?.status ?? {};
  const told = conditions.find(({ type }) => type === "Complete")?.message ?? "";
  const how = phase === "Failed" ? "has failed. Delete it to retry" : "is cloning the promoted cluster";
  const cause = members.leader?.site?.problem ?? "this cluster cannot rejoin with its own data";
  return `MySQLRestore ${name} ${how}. ${told} Reason for the clone: ${cause}.`;
}
