/**
 * `replicaOf` has moved from the other cluster to this one: then this one gives the writes away. In whatever
 * order the two objects were changed, it happens when both say so.
 */
import { depositionOf } from "../../api/kinds/deposed";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { clusterRef, leaderOf, ownLeader, type Place } from "../run/otherCluster";
import { keepFar } from "./far";
import { handOver, whyNotOver } from "./handOver";
import "./observed";
import { returnWriter } from "./return";
import { otherOf } from "./other";

/** Comes after members. */
export async function moveWriter(context: Context): Promise<Partial<Observed>> {
  const { cluster, initialised, members, observed } = context;
  const place = cluster.spec.replicaOf && otherOf(cluster);
  const { clusterId } = observed.site?.followed ?? {};
  const { leader } = members;
  if (depositionOf(cluster)) return returnWriter(context);
  if (observed.site?.followed.isFar === true) return keepFar(context);
  if (!place || !leader || clusterId === undefined || !initialised) return {};
  // It has given them away, or never had them.
  return isWriter(leader) ? give(context, leader.name, { ...place, clusterId }) : {};
}

const isWriter = ({ site }: MemberStatus): boolean => site === undefined || site.phase === "writes";

async function give(
  context: Context,
  leader: string,
  { clusterId, ...place }: Place & { readonly clusterId: string },
): Promise<Partial<Observed>> {
  const { name, namespace } = place;
  const other = await context.kube.get<MySQLCluster>(clusterRef(place));
  const obstacle = whyNotYet(context, place, other);
  if (obstacle !== undefined) return { siteChange: obstacle };
  const where = `${namespace}/${name}`;
  const own = ownLeader(context, leader);
  const to = await leaderOf(context, place, other?.status?.primary);
  if (!own || !to) return { siteChange: `The writes go to ${where} when both have a primary.` };
  const outcome = await handOver(own, { leader: to, clusterId });
  const untold = whyNotOver(outcome);
  return untold === undefined ? {} : { siteChange: `${where} ${untold}.` };
}

/** As a sentence; undefined = both objects ask for it. */
function whyNotYet(
  { name: c, namespace }: Context,
  place: Place,
  other: MySQLCluster | undefined,
): string | undefined {
  const where = `${place.namespace}/${place.name}`;
  if (!other) return `There is no cluster ${where} to give the writes to.`;
  const { cluster: followed, namespace: there = place.namespace } = other.spec.replicaOf ?? {};
  if (followed === c && there === namespace)
    return `${where} still follows this cluster: remove its spec.replicaOf, and it takes the writes.`;
  return other.status?.replicaOf?.source === `${namespace}/${c}`
    ? undefined
    : `${where} does not have the data of this cluster: it has to follow it first.`;
}
